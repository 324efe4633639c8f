<?php
// SPDX-License-Identifier: BSD-2-Clause
//
// The guestbook: writes go to the leader, reads to any follower.
$redis = new Redis();
if (isset($_POST['message'])) {
	$redis->connect('redis-leader');
	$redis->rPush('messages', $_POST['message']);
	header('Location: /', true, 303);
	exit;
}
$redis->connect('redis-follower');
$messages = $redis->lRange('messages', 0, -1);
?>
<!DOCTYPE html>
<title>Guestbook</title>
<h1>Guestbook</h1>
<form method="post"><input name="message"> <button>Sign</button></form>
<ul>
<?php foreach ($messages as $message): ?>
<li><?= htmlspecialchars($message) ?></li>
<?php endforeach ?>
</ul>
<p>Served by <?= gethostname() ?></p>
