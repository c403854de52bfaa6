using System.Data.Common;
using System.Globalization;
using System.Net.Security;
using System.Net.Sockets;
using Npgsql;
using Npgsql.Replication;
using NpgsqlTypes;

namespace Moldau.Connect.Postgres;

/// <summary>Represents a connection for SQL. All values are read as text, so Npgsql needs to know no types.</summary>
internal sealed class Database : IAsyncDisposable
{
    /// <summary>The expression for the end of the WAL that a stream can reach: what is flushed, or on a standby what is replayed.</summary>
    public const string CurrentLsn = "CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END";

    /// <summary>Begins a transaction for reading rows. Row-level security makes a query fail in it, instead of leaving out rows.</summary>
    public const string BeginReading = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET LOCAL row_security = off";

    /// <summary>Bounds a transaction's wait for locks. The application's statements queue behind a waiting lock, and the stream waits too.</summary>
    public const string LimitLockWait = "SET LOCAL lock_timeout = '200ms'";

    // The parsers of values expect these formats. A snapshot may take hours, and waits while Kafka does. A warning reports
    // changes that the stream has skipped.
    private const string SessionOptions =
        "-c DateStyle=ISO -c IntervalStyle=postgres -c TimeZone=UTC -c bytea_output=hex -c extra_float_digits=3 "
        + "-c standard_conforming_strings=on -c statement_timeout=0 -c idle_in_transaction_session_timeout=0 -c client_min_messages=warning";

    private readonly string connectionString;
    private readonly SslStreamCertificateContext? certificate;
    private readonly NpgsqlDataSource source;
    private readonly NpgsqlConnection connection;

    private Database(string connectionString, SslStreamCertificateContext? certificate)
    {
        this.connectionString = connectionString;
        this.certificate = certificate;
        source = new NpgsqlSlimDataSourceBuilder(connectionString)
            .EnableTransportSecurity()
            .UseSslClientAuthenticationOptionsCallback(Authenticate)
            .Build();
        connection = source.CreateConnection();
    }

    public int MajorVersion => connection.PostgreSqlVersion.Major;

    public static async Task<Database> OpenAsync(ConnectionSettings settings, IConnectorContext context, CancellationToken cancellation)
    {
        Database database = new(ConnectionString(settings, context), ClientCertificate.Load(settings, context));
        try
        {
            await database.connection.OpenAsync(cancellation);
            if (database.MajorVersion < 12)
                throw new ConnectException(
                    $"The server is PostgreSQL {database.MajorVersion}. Change data capture needs version 12 or later."
                );
            if (settings.InitialStatements is { } statements)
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

    /// <summary>Returns whether a failure leaves the connection usable, so that it need not stop the other tables.</summary>
    public static bool ConcernsStatement(PostgresException failure) => failure.InvariantSeverity == "ERROR";

    // Npgsql's own message goes on with a note that it has removed the details.
    public static string TextOf(PostgresException failure) => $"PostgreSQL: {failure.SqlState}: {failure.MessageText}";

    public static string Literal(string text) => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";

    public static string Identifier(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>Returns the OIDs of tables as an array in SQL.</summary>
    public static string Oids(IEnumerable<Table> tables) => $"'{{{string.Join(',', tables.Select(static table => table.Oid))}}}'::oid[]";

    public static long Number(string? text) => long.Parse(text!, CultureInfo.InvariantCulture);

    public static long Lsn(string text) => (long)(ulong)NpgsqlLogSequenceNumber.Parse(text);

    public static string LsnText(long lsn) => new NpgsqlLogSequenceNumber((ulong)lsn).ToString();

    public async Task<LogicalReplicationConnection> OpenReplicationAsync(CancellationToken cancellation)
    {
        LogicalReplicationConnection replication = new(connectionString);
        try
        {
            NpgsqlInternals.ConnectionOf(replication).SslClientAuthenticationOptionsCallback = Authenticate;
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
    public async Task<List<string?[]>> QueryAsync(string sql, CancellationToken cancellation) =>
        (await QueryAsync(sql, long.MaxValue, cancellation)).Rows;

    /// <summary>Returns the first rows of a query, until they have a number of characters, and whether there are more.</summary>
    public async Task<(List<string?[]> Rows, bool IsCut)> QueryAsync(string sql, long charactersMax, CancellationToken cancellation)
    {
        await using NpgsqlCommand command = new(sql, connection) { AllResultTypesAreUnknown = true };
        await using NpgsqlDataReader reader = await command.ExecuteReaderAsync(cancellation);
        List<string?[]> rows = [];
        long characters = 0;
        while (await reader.ReadAsync(cancellation))
        {
            if (characters >= charactersMax)
                return (rows, true);
            var row = new string?[reader.FieldCount];
            for (int i = 0; i < row.Length; i++)
            {
                row[i] = reader.IsDBNull(i) ? null : reader.GetString(i);
                characters += row[i]?.Length ?? 0;
            }
            rows.Add(row);
        }
        return (rows, false);
    }

    /// <summary>Runs a statement on a table in a transaction of its own, with <see cref="LimitLockWait"/> and without row-level security.</summary>
    public async Task<List<string?[]>> QueryBrieflyAsync(string sql, CancellationToken cancellation)
    {
        try
        {
            return await QueryAsync($"BEGIN; {LimitLockWait}; SET LOCAL row_security = off; {sql}; COMMIT", cancellation);
        }
        catch (PostgresException failure) when (ConcernsStatement(failure))
        {
            await ExecuteAsync("ROLLBACK", cancellation);
            throw;
        }
    }

    /// <summary>Returns the first value of a query, or null if it has no row.</summary>
    public async Task<string?> ScalarAsync(string sql, CancellationToken cancellation) =>
        (await QueryAsync(sql, cancellation)).FirstOrDefault()?[0];

    /// <summary>Returns the names of a query's columns.</summary>
    public async Task<string[]> ColumnNamesAsync(string sql, CancellationToken cancellation)
    {
        await using NpgsqlCommand command = new(sql, connection) { AllResultTypesAreUnknown = true };
        await using NpgsqlDataReader reader = await command.ExecuteReaderAsync(cancellation);
        return [.. Enumerable.Range(0, reader.FieldCount).Select(reader.GetName)];
    }

    public async Task ExecuteAsync(string sql, CancellationToken cancellation)
    {
        await using NpgsqlCommand command = new(sql, connection) { AllResultTypesAreUnknown = true };
        await command.ExecuteNonQueryAsync(cancellation);
    }

    public async Task<long> CurrentLsnAsync(CancellationToken cancellation) =>
        Lsn((await ScalarAsync($"SELECT {CurrentLsn}", cancellation))!);

    public async Task<bool> IsStandbyAsync(CancellationToken cancellation) =>
        await ScalarAsync("SELECT pg_is_in_recovery()", cancellation) == "t";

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

    private static string ConnectionString(ConnectionSettings settings, IConnectorContext context) =>
        new NpgsqlConnectionStringBuilder("Server Compatibility Mode=NoTypeLoading")
        {
            Host = settings.Host,
            Port = settings.Port,
            Username = settings.User,
            Password = settings.Password,
            Database = settings.Database,
            SslMode = settings.SslMode,
            RootCertificate = settings.RootCertificateFile is { } path ? context.AllowedPath(path) : null,
            GssEncryptionMode = GssEncryptionMode.Disable,
            TcpKeepAlive = settings.HasKeepAlive,
            CommandTimeout = (int)Math.Ceiling(settings.QueryTimeout.TotalSeconds),
            // A task that stops does not wait for the server's answer to a cancellation.
            CancellationTimeout = -1,
            ApplicationName = $"Moldau Connect {context.ConnectorName}",
            Options = SessionOptions,
            ReadBufferSize = 64 * 1024,
            Pooling = false,
            Enlist = false,
        }.ConnectionString;

    private void Authenticate(SslClientAuthenticationOptions options) => options.ClientCertificateContext = certificate;
}
