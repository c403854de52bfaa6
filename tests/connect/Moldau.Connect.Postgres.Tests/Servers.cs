using Moldau.Connect.Postgres.Tests;
using Moldau.Processes;

[assembly: AssemblyFixture(typeof(Servers))]

namespace Moldau.Connect.Postgres.Tests;

/// <summary>Gives each test a database. PostgreSQL starts when the first test needs it.</summary>
public sealed class Servers : IAsyncDisposable
{
    private readonly Lazy<Task<PostgresServer>> shared = new(static () => StartOwnAsync());
    private int count;

    /// <summary>Starts a server for a test that stops or reconfigures it.</summary>
    public static Task<PostgresServer> StartOwnAsync(params string[] settings) =>
        PostgresServer.StartedAsync([
            "wal_level = logical",
            "fsync = off",
            "autovacuum = off",
            "max_replication_slots = 1000",
            "max_wal_senders = 50",
            .. settings,
        ]);

    public async ValueTask DisposeAsync()
    {
        if (shared is { IsValueCreated: true, Value.IsCompletedSuccessfully: true })
            await (await shared.Value).DisposeAsync();
    }

    internal async Task<Capture> NewAsync(string sql, params string[] config) =>
        await NewNamedAsync($"db{Interlocked.Increment(ref count)}", sql, config);

    internal async Task<Capture> NewNamedAsync(string name, string sql, params string[] config) =>
        await Capture.CreateAsync(await shared.Value, name, sql, config);
}
