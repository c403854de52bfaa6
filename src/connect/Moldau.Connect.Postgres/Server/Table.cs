using System.Text.Json.Nodes;

namespace Moldau.Connect.Postgres;

internal enum IdentityKind
{
    Default,
    Full,
    Nothing,
    Index,
}

/// <summary>Represents the replica identity of a table: the columns by which the WAL identifies its old rows.</summary>
internal sealed record ReplicaIdentity(IdentityKind Kind, string? Index = null)
{
    public string Sql =>
        Kind == IdentityKind.Index ? $"USING INDEX {Database.Identifier(Index ?? "")}" : Kind.ToString().ToUpperInvariant();
}

/// <summary>Defines the kinds of generated columns, ordered by how much they restrict a publication.</summary>
internal enum Generated
{
    None,
    Stored,
    Virtual,
}

/// <summary>Represents a table of the database, captured or not.</summary>
internal sealed class Table
{
    // The row of a system column is written when the table is created, and never again.
    private const string Query = """
        SELECT c.oid, n.nspname, c.relname, c.relnamespace, c.relkind = 'p', c.relpersistence = 'p', c.relfilenode,
          c.relreplident, x.relname, c.relreplident = 'f' OR i.indexrelid IS NOT NULL,
          EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary AND indimmediate),
          (SELECT json_agg(attname ORDER BY place) FROM unnest(k.indkey) WITH ORDINALITY u(number, place)
            JOIN pg_attribute ON attrelid = c.oid AND attnum = number WHERE place <= k.indnkeyatts),
          (SELECT max(attgenerated::text) FROM pg_attribute WHERE attrelid = c.oid AND NOT attisdropped),
          (SELECT max(attgenerated::text) FROM pg_attribute WHERE attrelid = c.oid AND attnum = ANY (i.indkey)),
          (SELECT xmin FROM pg_attribute WHERE attrelid = c.oid AND attnum = -1),
          (SELECT xmin FROM pg_depend
            WHERE classid = 'pg_class'::regclass AND objid = c.oid AND refclassid = 'pg_namespace'::regclass LIMIT 1),
          h.inhparent, h.xmin, c.relispartition, row_security_active(c.oid), has_any_column_privilege(c.oid, 'SELECT'),
          c.reltoastrelid,
          EXISTS (SELECT FROM pg_attribute a JOIN pg_attribute s ON s.attrelid = a.attrelid AND s.attnum = -1
            WHERE c.relispartition AND a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped AND a.xmin = s.xmin AND a.cmin = s.cmin)
        FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
          LEFT JOIN pg_index i ON i.indrelid = c.oid AND i.indisvalid AND i.indimmediate
            AND (c.relreplident = 'd' AND i.indisprimary OR c.relreplident = 'i' AND i.indisreplident)
          LEFT JOIN pg_class x ON x.oid = i.indexrelid AND c.relreplident = 'i'
          LEFT JOIN pg_inherits h ON h.inhrelid = c.oid AND h.inhseqno = 1
          LEFT JOIN LATERAL (
            SELECT indkey, indnkeyatts FROM pg_index JOIN pg_class ic ON ic.oid = indexrelid
            WHERE indrelid = c.oid AND indisunique AND indexprs IS NULL ORDER BY indisprimary DESC, ic.relname LIMIT 1
          ) k ON true
        WHERE c.relkind IN ('r', 'p') AND c.relpersistence <> 't' AND n.nspname NOT IN ('pg_catalog', 'information_schema')
        ORDER BY c.oid
        """;

    private readonly List<Table> partitions = [];
    private readonly long parentOid;
    private readonly bool isPartition;

    // The table that this one is a partition of, or inherits from.
    private Table? origin;

    private Table(string?[] row)
    {
        Oid = Database.Number(row[0]);
        Schema = row[1]!;
        Name = row[2]!;
        FullName = $"{Schema}.{Name}";
        SchemaOid = Database.Number(row[3]);
        IsPartitioned = row[4] == "t";
        IsLogged = row[5] == "t";
        File = Database.Number(row[6]);
        Identity = new(KindOf(row[7]![0]), row[8]);
        HasIdentity = row[9] == "t";
        HasPrimaryIdentity = row[10] == "t";
        Key = row[11] is { } key ? [.. JsonNode.Parse(key)!.AsArray().Select(static name => (string)name!)] : [];
        GeneratedColumns = GeneratedOf(row[12]);
        GeneratedInIndex = GeneratedOf(row[13]);
        CreatedXid = Database.Number(row[14] ?? "0");
        SchemaXid = Database.Number(row[15] ?? "0");
        parentOid = Database.Number(row[16] ?? "0");
        AttachedXid = Database.Number(row[17] ?? "0");
        isPartition = row[18] == "t";
        HasRowSecurity = row[19] == "t";
        MaySelect = row[20] == "t";
        Toast = Database.Number(row[21]);
        WasCreatedAsPartition = row[22] == "t";
    }

    public long Oid { get; }

    public string Schema { get; }

    public string Name { get; }

    public string FullName { get; }

    public long SchemaOid { get; }

    public bool IsPartitioned { get; }

    public bool IsLogged { get; }

    /// <summary>Gets the number of the table's file. It equals <see cref="Oid"/> until the table is truncated or rewritten.</summary>
    public long File { get; }

    /// <summary>Gets the OID of the table's TOAST table, or 0. Of the statements that replace the file, only <c>ALTER TABLE</c> changes it.</summary>
    public long Toast { get; }

    public ReplicaIdentity Identity { get; }

    /// <summary>Gets whether PostgreSQL can publish updates and deletes of the table. If not, it refuses them once it is published.</summary>
    public bool HasIdentity { get; }

    /// <summary>Gets whether the table has a primary key that can be its replica identity.</summary>
    public bool HasPrimaryIdentity { get; }

    /// <summary>Gets the columns of the primary key, else those of the first unique index without an expression, else none.</summary>
    public IReadOnlyList<string> Key { get; }

    public Generated GeneratedColumns { get; }

    /// <summary>Gets the generated columns within the index that is the replica identity.</summary>
    public Generated GeneratedInIndex { get; }

    public long CreatedXid { get; }

    /// <summary>Gets the transaction that has put the table into its schema.</summary>
    public long SchemaXid { get; }

    /// <summary>Gets the transaction that has made the table a partition of <see cref="Parent"/>.</summary>
    public long AttachedXid { get; }

    /// <summary>Gets whether the table is certain to have been a partition from its first statement on.</summary>
    /// <remarks><c>ATTACH PARTITION</c> writes the rows of all its columns in the catalog again.</remarks>
    public bool WasCreatedAsPartition { get; }

    /// <summary>Gets whether row-level security applies to the connector's role.</summary>
    public bool HasRowSecurity { get; }

    public bool MaySelect { get; }

    /// <summary>Gets the table of which this one is a partition, or null.</summary>
    public Table? Parent => isPartition ? origin : null;

    public string Quoted => $"{Database.Identifier(Schema)}.{Database.Identifier(Name)}";

    /// <summary>Gets this table and those of which it is a partition, from the bottom up.</summary>
    public IEnumerable<Table> Lineage => Parent is null ? [this] : Parent.Lineage.Prepend(this);

    /// <summary>Gets the partitions at all levels.</summary>
    public IEnumerable<Table> Descendants => partitions.SelectMany(static partition => partition.Descendants.Prepend(partition));

    /// <summary>Gets the tables that hold the rows of this one: itself, or its partitions.</summary>
    public IEnumerable<Table> Stores => Descendants.Prepend(this).Where(static table => !table.IsPartitioned);

    /// <summary>Gets the names under which a rule for columns can mean this table's rows: also those of its parents and partitions.</summary>
    public IReadOnlyList<string> Aliases => field ??= [.. Origins.Concat(Descendants).Select(static table => table.FullName)];

    private IEnumerable<Table> Origins => origin is null ? [this] : origin.Origins.Prepend(this);

    /// <summary>Returns all tables, in the order of their names.</summary>
    public static async Task<IReadOnlyList<Table>> ReadAllAsync(Database database, CancellationToken cancellation)
    {
        Table[] tables = [.. (await database.QueryAsync(Query, cancellation)).Select(static row => new Table(row))];
        Dictionary<long, Table> byOid = tables.ToDictionary(static table => table.Oid);
        foreach (Table table in tables)
        {
            table.origin = byOid.GetValueOrDefault(table.parentOid);
            table.Parent?.partitions.Add(table);
        }
        return [.. tables.OrderBy(static table => table.FullName, StringComparer.Ordinal)];
    }

    /// <summary>Returns a condition for the rows of some partitions, with which a query of their root skips the others.</summary>
    /// <remarks>It waits for the locks of the partitions, so call it in a transaction with <see cref="Database.LimitLockWait"/>.</remarks>
    public static async Task<string> BoundsAsync(Database database, IEnumerable<Table> stores, CancellationToken cancellation)
    {
        string query = $"""
            SELECT string_agg(coalesce(pg_get_partition_constraintdef(oid), 'true'), ' OR ') FROM pg_class
            WHERE oid = ANY ({Database.Oids(stores)})
            """;
        return $"({await database.ScalarAsync(query, cancellation) ?? "false"})";
    }

    public static IdentityKind KindOf(char letter) =>
        letter switch
        {
            'd' => IdentityKind.Default,
            'f' => IdentityKind.Full,
            'i' => IdentityKind.Index,
            _ => IdentityKind.Nothing,
        };

    public static Generated GeneratedOf(string? letter) =>
        letter switch
        {
            "s" => Generated.Stored,
            "v" => Generated.Virtual,
            _ => Generated.None,
        };

    public static string Names(IEnumerable<Table> tables) => Postgres.Names.List([.. tables.Select(static table => table.FullName)]);

    public override string ToString() => FullName;
}
