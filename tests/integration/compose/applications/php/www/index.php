<?php
$db = new mysqli("db", "shop", "example", "shop");
$db->query("create table if not exists notes (text varchar(80) primary key)");
if ($_SERVER["REQUEST_METHOD"] == "POST") {
    $db->execute_query("insert ignore into notes values (?)", [file_get_contents("php://input")]);
}
$notes = array_column($db->query("select text from notes order by text")->fetch_all(), 0);
echo implode(" ", [getenv("GREETING"), getenv("VERSION"), ...$notes]);
