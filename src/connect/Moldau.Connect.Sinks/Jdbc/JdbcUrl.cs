using System.Globalization;
using Npgsql;

namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>Translates the address of PostgreSQL's JDBC driver into the settings of Npgsql.</summary>
internal sealed class JdbcUrl
{
    private const string Key = "connection.url",
        Scheme = "jdbc:postgresql:";

    private readonly IConnectorContext context;

    /// <exception cref="ConfigException">The address is invalid, or that of another database.</exception>
    public JdbcUrl(JdbcSettings sink, IConnectorContext context)
    {
        this.context = context;
        string url = sink.Url;
        if (!url.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase))
        {
            string given =
                url.Split(':') is [_, var driver, _, ..] && driver.All(char.IsAsciiLetterOrDigit) ? $", but it is one of {driver}" : "";
            throw new ConfigException(Key, $"this sink writes only to PostgreSQL. The address must begin with {Scheme}{given}");
        }
        string[] parts = url[Scheme.Length..].Split('?', 2);
        string[] place = parts[0].StartsWith("//", StringComparison.Ordinal) ? parts[0][2..].Split('/', 2) : ["", parts[0]];
        if (place[0].Contains('@'))
            throw new ConfigException(Key, "the login belongs in the keys for the user and the password");
        Settings = new()
        {
            Host = place[0].Length > 0 ? place[0] : "localhost",
            Database = place is [_, { Length: > 0 } database] ? Uri.UnescapeDataString(database) : null,
            Username = sink.User,
            Password = sink.Password,
            ApplicationName = $"moldau-connect {context.ConnectorName}",
            Timezone = sink.Zone.Id,
            // A task has one session, which ends with it.
            Pooling = false,
            TcpKeepAlive = true,
            CommandTimeout = 300,
            GssEncryptionMode = GssEncryptionMode.Disable,
        };
        if (Settings.Host.Contains(','))
            Settings.TargetSessionAttributes = "primary";
        foreach (
            string[] pair in parts
                .Skip(1)
                .SelectMany(static query => query.Split('&', StringSplitOptions.RemoveEmptyEntries))
                .Select(static pair => pair.Split('=', 2))
        )
            Apply(pair[0], pair is [_, var value] ? Uri.UnescapeDataString(value.Replace('+', ' ')) : "");
    }

    public NpgsqlConnectionStringBuilder Settings { get; }

    public List<string> IgnoredParameters { get; } = [];

    public NpgsqlDataSource CreateSource() =>
        new NpgsqlSlimDataSourceBuilder(Settings.ConnectionString).EnableTransportSecurity().EnableArrays().Build();

    private void Apply(string name, string value)
    {
        switch (name.ToLowerInvariant())
        {
            case "user":
                Settings.Username = value;
                break;
            case "password":
                Settings.Password = value;
                break;
            case "currentschema":
                Settings.SearchPath = value;
                break;
            case "applicationname":
                Settings.ApplicationName = value;
                break;
            case "options":
                Settings.Options = value;
                break;
            case "connecttimeout":
                Settings.Timeout = Seconds(name, value);
                break;
            case "sockettimeout":
                Settings.CommandTimeout = Seconds(name, value);
                break;
            // Values are always cast to the type of their column, and always sent in one statement.
            case "stringtype" or "rewritebatchedinserts":
                break;
            default:
                ApplyTls(name, value);
                break;
        }
    }

    private void ApplyTls(string name, string value)
    {
        switch (name.ToLowerInvariant())
        {
            case "ssl" when Settings.SslMode != SslMode.Prefer:
                break;
            case "ssl":
                Settings.SslMode = value.Equals("false", StringComparison.OrdinalIgnoreCase) ? SslMode.Prefer : SslMode.VerifyFull;
                break;
            case "sslmode":
                Settings.SslMode =
                    Enum.TryParse(value.Replace("-", "", StringComparison.Ordinal), ignoreCase: true, out SslMode mode)
                    && Enum.IsDefined(mode)
                        ? mode
                        : throw new ConfigException(Key, "sslmode must be disable, allow, prefer, require, verify-ca or verify-full");
                break;
            case "sslrootcert":
                Settings.RootCertificate = context.AllowedPath(value);
                break;
            case "sslcert":
                Settings.SslCertificate = context.AllowedPath(value);
                break;
            case "sslkey":
                Settings.SslKey = context.AllowedPath(value);
                break;
            case "sslpassword":
                Settings.SslPassword = value;
                break;
            default:
                IgnoredParameters.Add(name);
                break;
        }
    }

    private static int Seconds(string name, string value) =>
        int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out int seconds) && seconds <= 1024
            ? seconds
            : throw new ConfigException(Key, $"{name} must be a number of seconds, up to 1024");
}
