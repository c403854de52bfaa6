using Npgsql;

namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>
/// Builds transactions that take one round trip. They leave nothing in the session, so they work through a pooler, and hold no locks while
/// they wait for a worker that may be frozen.
/// </summary>
internal static class Commands
{
    // A database that acknowledges before its flush could lose rows whose offsets are committed. A long wait for a lock should show.
    private const string Preamble = """
        SELECT set_config(name, value, true)
        FROM (VALUES ('synchronous_commit', 'off', 'on'), ('lock_timeout', '0', '30s')) AS s(name, unwanted, value)
        WHERE current_setting(name) = unwanted
        """;

    /// <summary>
    /// Returns a batch, whose commands share one transaction. Unlike a single command, it looks for no parameters in their text.
    /// </summary>
    public static NpgsqlBatch Transaction(NpgsqlConnection connection) => new(connection) { BatchCommands = { new(Preamble) } };

    public static NpgsqlBatchCommand Of(string text, params ReadOnlySpan<object> parameters)
    {
        NpgsqlBatchCommand command = new(text);
        foreach (object parameter in parameters)
            command.Parameters.Add(new NpgsqlParameter { Value = parameter });
        return command;
    }
}
