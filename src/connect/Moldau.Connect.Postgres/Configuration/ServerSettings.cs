using Npgsql;

namespace Moldau.Connect.Postgres;

/// <summary>Represents the keys <c>database.*</c>.</summary>
internal sealed class ConnectionSettings(ConnectConfig config)
{
    public string Host { get; } =
        config.GetString("database.hostname").Contains(',', StringComparison.Ordinal)
            ? throw new ConfigException("database.hostname", "must be one host, because a replication slot belongs to one server")
            : config.GetString("database.hostname");

    public int Port { get; } = config.GetInt("database.port");

    public string User { get; } = config.GetString("database.user");

    public string? Password { get; } = config.Text("database.password");

    public string Database { get; } = config.GetString("database.dbname");

    public SslMode SslMode { get; } = config.Mode<SslMode>("database.sslmode");

    public string? RootCertificateFile { get; } = config.Text("database.sslrootcert");

    public string? CertificateFile { get; } = config.Text("database.sslcert");

    public string? KeyFile { get; } = config.Text("database.sslkey");

    public string? KeyPassword { get; } = config.Text("database.sslpassword");

    public bool HasKeepAlive { get; } = config.GetBoolean("database.tcpKeepAlive");

    public string? InitialStatements { get; } = config.Text("database.initial.statements");

    public TimeSpan QueryTimeout { get; } = TimeSpan.FromMilliseconds(config.GetInt("database.query.timeout.ms"));
}

/// <summary>Represents the keys of the replication slot.</summary>
internal sealed class SlotSettings(ConnectConfig config)
{
    public string Name { get; } = config.GetString("slot.name");

    public bool IsDroppedOnStop { get; } = config.GetBoolean("slot.drop.on.stop");

    public bool HasFailover { get; } = config.GetBoolean("slot.failover");

    public bool IsConfirmed { get; } = config.Text("lsn.flush.mode") is { } mode ? mode != "manual" : config.GetBoolean("flush.lsn.source");

    public MismatchStrategy OnMismatch { get; } = config.Mode<MismatchStrategy>("offset.mismatch.strategy");

    public bool NamesOtherDecoder { get; } = config.Text("plugin.name") is not (null or "pgoutput");
}

/// <summary>Represents an entry of <c>replica.identity.autoset.values</c>.</summary>
internal sealed record IdentityRule(NamePatterns Table, ReplicaIdentity Identity);

/// <summary>Represents the keys of the publication.</summary>
internal sealed class PublicationSettings(ConnectConfig config)
{
    public const string ModeKey = "publication.autocreate.mode";

    private const string IdentityKey = "replica.identity.autoset.values";

    // Debezium writes the name into its statements without quotes.
    public string Name { get; } = config.GetString("publication.name").ToLowerInvariant();

    public PublicationMode Mode { get; } = config.Mode<PublicationMode>(ModeKey);

    public bool IsViaRoot { get; } = config.GetBoolean("publish.via.partition.root");

    public IReadOnlyList<IdentityRule> Identities { get; } = [.. config.Split(IdentityKey, ',').Select(ParseIdentity)];

    private static IdentityRule ParseIdentity(string entry)
    {
        int colon = entry.LastIndexOf(':');
        string[] words = entry[(colon + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        ReplicaIdentity? identity = (words.FirstOrDefault()?.ToUpperInvariant(), words.Length) switch
        {
            ("DEFAULT", 1) => new(IdentityKind.Default),
            ("FULL", 1) => new(IdentityKind.Full),
            ("NOTHING", 1) => new(IdentityKind.Nothing),
            ("INDEX", 2) => new(IdentityKind.Index, words[1]),
            _ => null,
        };
        return colon > 0 && identity is not null
            ? new(new(IdentityKey, entry[..colon]), identity)
            : throw new ConfigException(
                IdentityKey,
                $"'{entry}' must be a table, a colon, and DEFAULT, FULL, NOTHING or INDEX with a name"
            );
    }
}
