namespace Moldau.Tables.Tests.Generated;

/// <summary>Generates the <c>source</c> of Debezium's events for PostgreSQL, MySQL or SQL Server, with clocks that go back and failovers.</summary>
internal sealed class DatabaseSource(int dialect, Random random)
{
    private long position = 1000,
        timeMs = 1_767_000_000_000,
        server = 1;

    /// <summary>Gets or sets the routed table of the next event.</summary>
    public int Shard { get; set; }

    /// <summary>Gets the fields for the next event.</summary>
    public Dictionary<string, object?> Fields
    {
        get
        {
            // A restored or promoted server begins with low positions. Several transactions share a millisecond.
            (position, timeMs, server) = random.Next(60) switch
            {
                0 => (random.Next(1000), timeMs + 600_000, server + 1),
                1 => (position + 1, timeMs - 2000, server),
                _ => (position + 1, timeMs + random.Next(2), server),
            };
            return dialect switch
            {
                0 => Of("postgresql", ("db", "shop"), ("schema", "public"), ("table", $"orders_{Shard}"), ("lsn", position)),
                1 => Of(
                    "mysql",
                    ("ts_ms", timeMs / 1000 * 1000),
                    ("db", $"shop_{Shard}"),
                    ("table", "orders"),
                    ("server_id", server),
                    ("file", $"mysql-bin.{position / 30:d6}"),
                    ("pos", position % 30 / 3),
                    ("row", position % 3)
                ),
                _ => Of(
                    "sqlserver",
                    ("db", "shop"),
                    ("schema", $"tenant{Shard}"),
                    ("table", "orders"),
                    ("change_lsn", $"{position / 40:x8}:{position % 40 / 4:x8}:{position % 4 / 2:x4}"),
                    ("event_serial_no", 1 + (position % 2))
                ),
            };
        }
    }

    private Dictionary<string, object?> Of(string connector, params (string Name, object Value)[] own)
    {
        Dictionary<string, object?> fields = new()
        {
            ["connector"] = connector,
            ["name"] = "prod",
            ["ts_ms"] = timeMs,
        };
        foreach ((string name, object value) in own)
            fields[name] = value;
        return fields;
    }
}
