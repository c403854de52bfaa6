using Microsoft.Extensions.Logging;

namespace Moldau.Connect.Postgres;

/// <summary>Creates and adapts the publication, which decides what PostgreSQL sends.</summary>
internal sealed class Publication(Database database, Settings settings)
{
    private const string ModeKey = "publication.autocreate.mode";

    private static readonly (string Letter, string Name)[] Operations =
    [
        ("c", "insert"),
        ("u", "update"),
        ("d", "delete"),
        ("t", "truncate"),
    ];

    private string Name => Database.Identifier(settings.PublicationName);

    private string Literal => Database.Literal(settings.PublicationName);

    // Unless the key is set, truncations are published although they are skipped, so that they can be captured later.
    private string[] Published =>
        [
            .. Operations
                .Where(o => !settings.Config.IsSet("skipped.operations") || !settings.Skipped.Contains(o.Letter))
                .Select(static o => o.Name),
        ];

    /// <summary>Checks that the publication exists, for a stream that continues.</summary>
    /// <remarks>A new one would not help, because the stream fails at a change that is older than the publication.</remarks>
    /// <exception cref="ConfigException">It does not.</exception>
    public async Task RequireAsync(CancellationToken cancellation)
    {
        if ((await database.QueryAsync($"SELECT 1 FROM pg_publication WHERE pubname = {Literal}", cancellation)).Count > 0)
            return;
        throw new ConfigException(
            "publication.name",
            $"there is no publication {Name}, and a new one would lack the changes since the offset. If the name is wrong, correct it. "
                + $"Otherwise run SELECT pg_drop_replication_slot('{settings.SlotName}'); the next start names the remedies for the gap"
        );
    }

    public async Task ApplyAsync(Catalog catalog, ILogger logger, CancellationToken cancellation)
    {
        List<string> statements = await PlanAsync(catalog, cancellation);
        statements.ForEach(logger.Altering);
        if (statements.Count > 0)
            await database.ExecuteAsync(string.Join("; ", statements), cancellation);
        string query = $"SELECT pubinsert, pubupdate, pubdelete, pubtruncate FROM pg_publication WHERE pubname = {Literal}";
        foreach (((string letter, string name), string? isSent) in Operations.Zip((await database.QueryAsync(query, cancellation))[0]))
        {
            if (isSent == "f" && !settings.Skipped.Contains(letter))
                logger.NotInEffect(
                    "skipped.operations",
                    $"the publication {Name} sends no {name}. Add it with ALTER PUBLICATION, or skip it"
                );
        }
    }

    /// <summary>Returns the statements that the configuration asks for, and changes nothing.</summary>
    /// <exception cref="ConfigException">The server cannot stream, or the statements would do harm.</exception>
    public async Task<List<string>> PlanAsync(Catalog catalog, CancellationToken cancellation)
    {
        if ((await database.QueryAsync("SHOW wal_level", cancellation))[0][0] is not "logical" and var level)
            throw new ConfigException(
                "database.hostname",
                $"the server has wal_level={level}. Run ALTER SYSTEM SET wal_level = logical, and restart it"
            );
        List<string> statements = [.. catalog.Captured.SelectMany(SetIdentity)];
        string mode = settings.Config.GetString(ModeKey);
        Table[] wanted =
        [
            .. (
                mode == "all_tables" ? catalog.Tables
                : mode == "filtered" ? catalog.Captured
                : []
            ).Where(static t => t.IsLogged),
        ];
        string query = $"SELECT puballtables, pubupdate OR pubdelete FROM pg_publication WHERE pubname = {Literal}";
        if (await database.QueryAsync(query, cancellation) is not [[var isForAll, var needsIdentity]])
            statements.Add(Create(mode, wanted));
        else if (mode == "filtered" && isForAll == "f" && wanted.Length > 0)
            statements.AddRange(await AdaptAsync(catalog, wanted, needsIdentity == "t", cancellation));
        return statements;
    }

    /// <summary>
    /// Returns the captured tables whose changes reach no topic: neither their own, nor that of their root or partitions.
    /// </summary>
    public async Task<IReadOnlyList<Table>> FindUnpublishedAsync(IReadOnlyList<Table> tables, CancellationToken cancellation)
    {
        string query = $"SELECT schemaname, tablename FROM pg_publication_tables WHERE pubname = {Literal}";
        HashSet<(string?, string?)> sent = [.. (await database.QueryAsync(query, cancellation)).Select(static row => (row[0], row[1]))];
        Table[] captured = [.. tables.Where(table => settings.Captures(table.Schema, table.Name))];
        HashSet<Table> covered = [.. captured.Where(table => sent.Contains((table.Schema, table.Name))).SelectMany(Partitions)];
        return [.. captured.Where(table => Partitions(table).Any() && !Partitions(table).Any(covered.Contains))];
    }

    // What PostgreSQL publishes for a table. ONLY leaves out the tables that inherit from it, but not its partitions.
    private static IEnumerable<Table> Partitions(Table table) => table.IsPartitioned ? table.Stores : [table];

    private static string List(IEnumerable<Table> tables) => string.Join(", ", tables.Select(static table => "ONLY " + table.Quoted));

    private string Create(string mode, Table[] tables)
    {
        if (mode == "disabled")
            throw new ConfigException("publication.name", $"there is no publication {Name}. Create it, or set {ModeKey}=filtered");
        if (mode == "filtered" && tables.Length == 0)
            throw new ConfigException("table.include.list", "no table matches the filters, so there is nothing to publish");
        if (Published.Any(static operation => operation is "update" or "delete"))
            RequireIdentities(tables);
        string scope = mode switch
        {
            "all_tables" => " FOR ALL TABLES",
            "filtered" => $" FOR TABLE {List(tables)}",
            _ => "",
        };
        string viaRoot = settings.Config.GetBoolean("publish.via.partition.root") ? ", publish_via_partition_root = true" : "";
        return $"CREATE PUBLICATION {Name}{scope} WITH (publish = '{string.Join(", ", Published)}'{viaRoot})";
    }

    // Tables that stay are not named, so that they keep their row filters and column lists.
    private async Task<List<string>> AdaptAsync(Catalog catalog, Table[] wanted, bool needsIdentity, CancellationToken cancellation)
    {
        string query = $"SELECT prrelid FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid WHERE pubname = {Literal}";
        HashSet<long> listed = [.. (await database.QueryAsync(query, cancellation)).Select(static row => Database.Number(row[0]))];
        Table[] members = [.. catalog.Tables.Where(table => listed.Contains(table.Oid))];
        HashSet<Table> needed = [.. wanted.SelectMany(Partitions), .. wanted];
        Table[] added = [.. wanted.Except(members)];
        Table[] removed = [.. members.Where(table => !needed.Contains(table))];
        if (needsIdentity)
            RequireIdentities(added);
        List<string> statements = [];
        if (removed.Length > 0)
            statements.Add($"ALTER PUBLICATION {Name} DROP TABLE {List(removed)}");
        if (added.Length > 0)
            statements.Add($"ALTER PUBLICATION {Name} ADD TABLE {List(added)}");
        return statements;
    }

    private void RequireIdentities(IEnumerable<Table> published)
    {
        Table[] lacking = [.. published.SelectMany(Partitions).Distinct().Where(table => table.IsLogged && !WillHaveIdentity(table))];
        if (lacking.Length == 0)
            return;
        throw new ConfigException(
            ModeKey,
            $"publishing {Table.Names(lacking)} would make the application's UPDATE and DELETE fail, for want of a replica identity. "
                + $"Add a primary key, or run ALTER TABLE {lacking[0].Quoted} REPLICA IDENTITY FULL, "
                + $"or set {ModeKey}=filtered with filters that leave out such a table, and any table of which it is a partition"
        );
    }

    private bool WillHaveIdentity(Table table) =>
        NewIdentity(table) is { } identity && identity.Kind != "DEFAULT" ? identity.Kind != "NOTHING" : table.HasIdentity;

    private (string Kind, string? Index)? NewIdentity(Table table) =>
        settings.Captures(table.Schema, table.Name)
        && settings.Identities.FirstOrDefault(rule => rule.Table.Matches(table.ToString())) is { Kind: not null } found
            ? (found.Kind, found.Index)
            : null;

    private IEnumerable<string> SetIdentity(Table table)
    {
        if (NewIdentity(table) is var (kind, index) && table.Identity != $"{kind} {index}".TrimEnd())
        {
            string identity = index is null ? kind : $"USING INDEX {Database.Identifier(index)}";
            yield return $"ALTER TABLE {table.Quoted} REPLICA IDENTITY {identity}";
        }
    }
}
