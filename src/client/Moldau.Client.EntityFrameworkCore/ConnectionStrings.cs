using System.Data.Common;

namespace Moldau.Client.EntityFrameworkCore;

/// <summary>Reads the connection strings of any provider.</summary>
internal static class ConnectionStrings
{
    private static readonly string[] AddressKeys =
    [
        "host",
        "server",
        "address",
        "addr",
        "data source",
        "datasource",
        "filename",
        "attachdbfilename",
        "port",
        "database",
        "db",
        "initial catalog",
        "search path",
        "searchpath",
        "options",
    ];

    private static readonly string[] UserKeys = ["username", "user name", "user id", "userid", "uid"];

    /// <summary>Returns the settings that select a database, without credentials. A database can have several addresses.</summary>
    public static string AddressOf(DbConnection connection) => ValuesOf(connection, AddressKeys);

    public static string UserOf(DbConnection connection) => ValuesOf(connection, UserKeys);

    /// <summary>Returns whether SQLite gives each connection an empty database of its own.</summary>
    public static bool IsPrivateMemory(DbConnection connection)
    {
        string text = connection.ConnectionString.Replace(" ", "", StringComparison.Ordinal);
        return AddressOf(connection) == ":memory:" || ((Has(":memory:") || Has("mode=memory")) && !Has("cache=shared"));

        bool Has(string part) => text.Contains(part, StringComparison.OrdinalIgnoreCase);
    }

    private static string ValuesOf(DbConnection connection, string[] keys)
    {
        var settings = new DbConnectionStringBuilder { ConnectionString = connection.ConnectionString };
        return string.Join(' ', keys.Where(settings.ContainsKey).Select(key => settings[key]));
    }
}
