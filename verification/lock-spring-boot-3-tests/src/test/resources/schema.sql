CREATE TABLE IF NOT EXISTS stock (product varchar(50) PRIMARY KEY, amount int NOT NULL);
