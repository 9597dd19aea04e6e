create table orders (id text primary key, item text not null, quantity integer not null);
create table sales (item text primary key, quantity bigint not null);
create table report (singleton boolean primary key default true check (singleton), orders bigint not null, fence numeric not null);
insert into report (orders, fence) values (0, 0);
