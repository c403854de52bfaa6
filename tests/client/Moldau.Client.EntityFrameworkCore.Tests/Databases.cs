using Microsoft.Data.Sqlite;
using Moldau.Processes;
using Npgsql;

namespace Moldau.Client.EntityFrameworkCore.Tests;

/// <summary>Defines how <see cref="ShopDb"/> is set up.</summary>
public enum Engine
{
    /// <summary>A file, with the defaults of EF Core.</summary>
    Sqlite,

    /// <summary>With pooled contexts, a retrying execution strategy, snake case and a schema for the tables of Kafka.</summary>
    Postgres,
}

internal sealed record TestDatabase(Engine Engine, string Connection);

/// <summary>Gives each test a database. PostgreSQL starts when the first test needs it.</summary>
public sealed class Databases : IAsyncDisposable
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-outbox-");
    private readonly Lazy<Task<PostgresServer>> postgres = new(static () =>
        PostgresServer.StartedAsync("fsync = off", "max_connections = 300")
    );
    private int count;

    public async ValueTask DisposeAsync()
    {
        if (postgres is { IsValueCreated: true, Value.IsCompletedSuccessfully: true })
            await (await postgres.Value).DisposeAsync();
        folder.Delete(recursive: true);
    }

    /// <summary>Returns a database that does not exist yet.</summary>
    internal async Task<TestDatabase> NewAsync(Engine engine)
    {
        string name = $"db{Interlocked.Increment(ref count)}";
        return new TestDatabase(
            engine,
            engine == Engine.Sqlite
                ? $"Data Source={Path.Combine(folder.FullName, name)};Pooling=false"
                : $"{(await postgres.Value).ConnectionTo(name)};Connection Idle Lifetime=10"
        );
    }

    /// <summary>Returns a backup of a database. PostgreSQL ends its connections for that.</summary>
    internal async Task<TestDatabase> CopyAsync(TestDatabase original)
    {
        TestDatabase copy = await NewAsync(original.Engine);
        await RestoreAsync(original, copy);
        return copy;
    }

    /// <summary>Replaces a database under its running application, as a failover to a replica does.</summary>
    internal async Task RestoreAsync(TestDatabase backup, TestDatabase database)
    {
        if (backup.Engine == Engine.Sqlite)
        {
            await TestApp.UntilAsync(() => TryCopyFileAsync(backup, database));
            return;
        }

        string? source = new NpgsqlConnectionStringBuilder(backup.Connection).Database,
            target = new NpgsqlConnectionStringBuilder(database.Connection).Database;
        string[] steps =
        [
            $"UPDATE pg_database SET datallowconn = false WHERE datname IN ('{source}', '{target}')",
            $"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '{source}'",
            $"DROP DATABASE IF EXISTS {target} WITH (FORCE)",
            $"CREATE DATABASE {target} TEMPLATE {source}",
            $"ALTER DATABASE {source} ALLOW_CONNECTIONS true",
        ];
        await TestApp.UntilAsync(async () =>
        {
            try
            {
                foreach (string step in steps)
                    await ExecuteAsync(step);
                return true;
            }
            catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.ObjectInUse)
            {
                // A connection was just being opened.
                return false;
            }
        });
    }

    internal Task DropAsync(TestDatabase database) =>
        ExecuteAsync($"DROP DATABASE {new NpgsqlConnectionStringBuilder(database.Connection).Database} WITH (FORCE)");

    // Unlike a command, a backup does not wait for a lock that the running application holds.
    private static async Task<bool> TryCopyFileAsync(TestDatabase source, TestDatabase target)
    {
        await using SqliteConnection from = new(source.Connection),
            to = new(target.Connection);
        try
        {
            await from.OpenAsync();
            from.BackupDatabase(to);
            return true;
        }
        catch (SqliteException e) when (e.SqliteErrorCode == SQLitePCL.raw.SQLITE_BUSY)
        {
            return false;
        }
    }

    private async Task ExecuteAsync(string sql)
    {
        await using var server = new NpgsqlConnection((await postgres.Value).ConnectionTo("postgres"));
        await Dapper.SqlMapper.ExecuteAsync(server, sql);
    }
}
