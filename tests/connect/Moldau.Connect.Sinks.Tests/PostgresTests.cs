using Moldau.Processes;
using Moldau.Protocol;
using Npgsql;

namespace Moldau.Connect.Sinks.Tests;

public sealed class PostgresFixture : IAsyncLifetime
{
    public PostgresServer? Server { get; private set; }

    public async ValueTask InitializeAsync() =>
        Server = ForeignProgramFinder.Postgres.IsHere ? await PostgresServer.StartedAsync("fsync = off") : null;

    public ValueTask DisposeAsync() => Server?.DisposeAsync() ?? default;
}

[CollectionDefinition(nameof(SharedPostgres))]
public sealed class SharedPostgres : ICollectionFixture<PostgresFixture>;

/// <summary>Gives each test a database of its own, and sinks that write to it.</summary>
[Trait("category", "full")]
[Collection(nameof(SharedPostgres))]
public abstract class PostgresTests(PostgresFixture postgres) : IAsyncLifetime
{
    protected string Database { get; } = "d" + Guid.NewGuid().ToString("N");

    protected PostgresServer Server => postgres.Server!;

    /// <summary>Gets the commits of the group, which the sinks with the default name share.</summary>
    protected Dictionary<TopicPartition, SinkCommit> Commits { get; } = [];

    public async ValueTask InitializeAsync()
    {
        Assert.SkipWhen(postgres.Server is null, ForeignProgramFinder.Postgres.Absence);
        await Sql(Server, "postgres", $"CREATE DATABASE {Database}");
    }

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return default;
    }

    /// <summary>Runs statements, and returns the first column of their first result.</summary>
    internal static async Task<List<string>> Sql(PostgresServer server, string database, string statement)
    {
        await using NpgsqlConnection connection = new(server.ConnectionTo(database) + ";Pooling=false;Timezone=UTC");
        await connection.OpenAsync();
        await using NpgsqlCommand command = new(statement, connection);
        await using NpgsqlDataReader reader = await command.ExecuteReaderAsync();
        List<string> rows = [];
        while (await reader.ReadAsync())
            rows.Add($"{reader.GetValue(0)}");
        return rows;
    }

    protected string UrlAt(int port) => $"connection.url=jdbc:postgresql://127.0.0.1:{port}/{Database}?sslmode=disable";

    /// <summary>Returns Confluent's sink, which by default upserts by the field <c>id</c>, and creates and changes its table.</summary>
    protected SinkTaskDriver Sink(params string[] settings) =>
        Driver([
            "connector.class=JdbcSink",
            "connection.user=postgres",
            "insert.mode=upsert",
            "pk.mode=record_key",
            "pk.fields=id",
            "auto.create=true",
            "auto.evolve=true",
            .. settings,
        ]);

    protected SinkTaskDriver Driver(string[] settings)
    {
        Dictionary<string, string> config = Config([UrlAt(Server.Port), .. settings]);
        return new(new ConnectPlugins().AddSinks(), config) { Commits = config.ContainsKey("name") ? new() : Commits };
    }

    protected Task<List<string>> Rows(string table = "orders") => Sql($"SELECT t::text FROM {table} t ORDER BY 1");

    protected Task<List<string>> Sql(string statement) => Sql(Server, Database, statement);
}
