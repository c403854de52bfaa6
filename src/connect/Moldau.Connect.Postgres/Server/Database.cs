using System.Data.Common;
using System.Globalization;
using System.Net.Sockets;
using Npgsql;
using Npgsql.Replication;
using NpgsqlTypes;

namespace Moldau.Connect.Postgres;

/// <summary>Represents a connection for SQL. All values are read as text, so Npgsql needs to know no types.</summary>
internal sealed class Database : IAsyncDisposable
{
    // The parsers of values expect these formats. A snapshot may take hours, and waits while Kafka does. A warning reports
    // changes that the stream has skipped.
    private const string SessionOptions =
        "-c DateStyle=ISO -c IntervalStyle=postgres -c TimeZone=UTC -c bytea_output=hex -c extra_float_digits=3 "
        + "-c standard_conforming_strings=on -c statement_timeout=0 -c idle_in_transaction_session_timeout=0 -c client_min_messages=warning";

    private readonly string connectionString;
    private readonly NpgsqlDataSource source;
    private readonly NpgsqlConnection connection;

    private Database(string connectionString)
    {
        this.connectionString = connectionString;
        source = new NpgsqlSlimDataSourceBuilder(connectionString).EnableTransportSecurity().Build();
        connection = source.CreateConnection();
    }

    public int MajorVersion => connection.PostgreSqlVersion.Major;

    public static async Task<Database> OpenAsync(Settings settings, IConnectorContext context, CancellationToken cancellation)
    {
        Database database = new(ConnectionString(settings, context));
        try
        {
            await database.connection.OpenAsync(cancellation);
            if (database.MajorVersion < 12)
                throw new ConnectException(
                    $"The server is PostgreSQL {database.MajorVersion}. Change data capture needs version 12 or later."
                );
            if (settings.Text("database.initial.statements") is { } statements)
                await database.ExecuteAsync(statements, cancellation);
            return database;
        }
        catch
        {
            await database.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns a failure of PostgreSQL or the network as one that the worker knows, and null for any other.</summary>
    public static ConnectException? Translate(Exception failure) =>
        failure switch
        {
            // Besides what Npgsql knows to pass: a refused password, a cancelled query, and DDL during the snapshot.
            PostgresException { IsTransient: true } or PostgresException { SqlState: ['2', '8', ..] or "57014" or "42P01" or "42703" } =>
                new RetriableException(TextOf((PostgresException)failure), failure),
            PostgresException refusal => new ConnectException(TextOf(refusal), failure),
            DbException or IOException or SocketException or TimeoutException => new RetriableException(
                $"The connection to PostgreSQL has failed: {failure.Message.TrimEnd('.')}. {failure.InnerException?.Message}".TrimEnd(),
                failure
            ),
            _ => null,
        };

    public static string Literal(string text) => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";

    public static string Identifier(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    public static long Number(string? text) => long.Parse(text!, CultureInfo.InvariantCulture);

    public static long Lsn(string text) => (long)(ulong)NpgsqlLogSequenceNumber.Parse(text);

    public static string LsnText(long lsn) => new NpgsqlLogSequenceNumber((ulong)lsn).ToString();

    public async Task<LogicalReplicationConnection> OpenReplicationAsync(CancellationToken cancellation)
    {
        LogicalReplicationConnection replication = new(connectionString);
        try
        {
            await replication.Open(cancellation);
            return replication;
        }
        catch
        {
            await replication.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns the rows of a query. A boolean is <c>t</c> or <c>f</c>.</summary>
    public async Task<List<string?[]>> QueryAsync(string sql, CancellationToken cancellation)
    {
        await using NpgsqlCommand command = new(sql, connection) { AllResultTypesAreUnknown = true };
        await using NpgsqlDataReader reader = await command.ExecuteReaderAsync(cancellation);
        List<string?[]> rows = [];
        while (await reader.ReadAsync(cancellation))
            rows.Add([.. Enumerable.Range(0, reader.FieldCount).Select(i => reader.IsDBNull(i) ? null : reader.GetString(i))]);
        return rows;
    }

    public async Task ExecuteAsync(string sql, CancellationToken cancellation)
    {
        await using NpgsqlCommand command = new(sql, connection) { AllResultTypesAreUnknown = true };
        await command.ExecuteNonQueryAsync(cancellation);
    }

    /// <summary>Returns the end of the WAL, or on a standby how far it is replayed.</summary>
    public async Task<long> CurrentLsnAsync(CancellationToken cancellation) =>
        Lsn(
            (
                await QueryAsync(
                    "SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END",
                    cancellation
                )
            )[0][0]!
        );

    /// <summary>Starts to copy the result of a query, in the text format of <c>COPY</c>.</summary>
    public async Task<Stream> CopyAsync(string query, CancellationToken cancellation) =>
        ((StreamReader)await connection.BeginTextExportAsync($"COPY ({query}) TO STDOUT", cancellation)).BaseStream;

    public async ValueTask DisposeAsync()
    {
        try
        {
            await connection.DisposeAsync();
        }
        catch (Exception failure) when (Translate(failure) is not null || failure is OperationCanceledException)
        {
            // The connection broke while an unfinished COPY was cancelled. It is closed either way.
        }
        await source.DisposeAsync();
    }

    // Npgsql's own message goes on with a note that it has removed the details.
    private static string TextOf(PostgresException failure) => $"PostgreSQL: {failure.SqlState}: {failure.MessageText}";

    private static string ConnectionString(Settings settings, IConnectorContext context)
    {
        ConnectConfig config = settings.Config;
        return new NpgsqlConnectionStringBuilder("Server Compatibility Mode=NoTypeLoading")
        {
            Host =
                config.GetString("database.hostname") is var host && !host.Contains(',', StringComparison.Ordinal)
                    ? host
                    : throw new ConfigException("database.hostname", "must be one host, because a replication slot belongs to one server"),
            Port = config.GetInt("database.port"),
            Username = config.GetString("database.user"),
            Password = settings.Text("database.password"),
            Database = config.GetString("database.dbname"),
            SslMode = Enum.Parse<SslMode>(
                config.GetString("database.sslmode").Replace("-", "", StringComparison.Ordinal),
                ignoreCase: true
            ),
            RootCertificate = File("database.sslrootcert"),
            SslCertificate = File("database.sslcert"),
            SslKey = File("database.sslkey"),
            SslPassword = settings.Text("database.sslpassword"),
            GssEncryptionMode = GssEncryptionMode.Disable,
            TcpKeepAlive = config.GetBoolean("database.tcpKeepAlive"),
            CommandTimeout = (int)Math.Ceiling(config.GetInt("database.query.timeout.ms") / 1000.0),
            // A task that stops does not wait for the server's answer to a cancellation.
            CancellationTimeout = -1,
            ApplicationName = $"Moldau Connect {context.ConnectorName}",
            Options = SessionOptions,
            ReadBufferSize = 64 * 1024,
            Pooling = false,
            Enlist = false,
        }.ConnectionString;

        string? File(string key) => settings.Text(key) is { } path ? context.AllowedPath(path) : null;
    }
}
