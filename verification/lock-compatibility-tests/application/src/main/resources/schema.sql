CREATE TABLE stock (product varchar(50) PRIMARY KEY, amount int NOT NULL);
INSERT INTO stock VALUES ('book', 100);
