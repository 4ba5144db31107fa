create table users (
  id     integer primary key,
  org_id integer not null,
  name   text not null
);
insert into users values (1, 10, 'Ada'), (2, 10, 'Grace'), (3, 20, 'Edsger');

-- The members cache needs a user's previous org_id, which is not part of the primary key.
alter table users replica identity full;
create publication cocache for table users;

-- Loaders can only read. A separate role streams the changes.
create role loader login;
grant select on users to loader;
create role replicator login replication;
