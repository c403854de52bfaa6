namespace Moldau.Connect.Postgres;

/// <summary>Represents the publication, which decides what PostgreSQL sends.</summary>
/// <remarks>
/// It is read from the catalog's tables. The view <c>pg_publication_tables</c> does not tell since when a table is published, and fails if
/// one is dropped meanwhile.
/// </remarks>
internal sealed class Publication
{
    public static readonly (Operations Operation, string Word)[] Words =
    [
        (Operations.Insert, "insert"),
        (Operations.Update, "update"),
        (Operations.Delete, "delete"),
        (Operations.Truncate, "truncate"),
    ];

    // The OID of the row that lists a table or schema. Listing it again, or changing its row filter or column list, makes another row.
    private readonly Dictionary<long, (string Row, long Xid)> tables = [];
    private readonly Dictionary<long, string> schemas = [];
    private readonly HashSet<long> filtered = [];

    private Publication(string?[] row)
    {
        Oid = Database.Number(row[0]);
        ChangedXid = Database.Number(row[1]);
        IsForAll = row[3] == "t";
        IsViaRoot = row[4] == "true";
        SendsGenerated = row[5] == "s";
        Options = string.Join(' ', row[2..]);
        for (int i = 0; i < Words.Length; i++)
            Sent |= row[6 + i] == "t" ? Words[i].Operation : Operations.None;
    }

    public long Oid { get; }

    /// <summary>Gets the transaction that has last set the owner or the options.</summary>
    public long ChangedXid { get; }

    /// <summary>Gets the owner and the options, as a text to compare.</summary>
    public string Options { get; }

    public bool IsForAll { get; }

    public bool IsViaRoot { get; }

    public bool SendsGenerated { get; }

    public Operations Sent { get; }

    /// <summary>Returns the publication with a name, or null.</summary>
    public static async Task<Publication?> ReadAsync(Database database, string name, CancellationToken cancellation)
    {
        // Earlier versions lack some of the columns.
        string query = $"""
            SELECT oid, xmin, pubowner, puballtables, to_jsonb(p) ->> 'pubviaroot', to_jsonb(p) ->> 'pubgencols',
              pubinsert, pubupdate, pubdelete, pubtruncate
            FROM pg_publication p WHERE pubname = {Database.Literal(name)}
            """;
        if (await database.QueryAsync(query, cancellation) is not [var found])
            return null;
        Publication publication = new(found);
        query = $"SELECT prrelid, oid, xmin, to_jsonb(r) ->> 'prqual' IS NOT NULL FROM pg_publication_rel r WHERE prpubid = {found[0]}";
        foreach (string?[] row in await database.QueryAsync(query, cancellation))
        {
            publication.tables[Database.Number(row[0])] = (row[1]!, Database.Number(row[2]));
            if (row[3] == "t")
                publication.filtered.Add(Database.Number(row[0]));
        }
        if (database.MajorVersion < 15)
            return publication;
        query = $"SELECT pnnspid, oid FROM pg_publication_namespace WHERE pnpubid = {found[0]}";
        foreach (string?[] row in await database.QueryAsync(query, cancellation))
            publication.schemas[Database.Number(row[0])] = row[1]!;
        return publication;
    }

    public static string WordsOf(Operations operations) =>
        string.Join(", ", Words.Where(entry => operations.HasFlag(entry.Operation)).Select(static entry => entry.Word));

    /// <summary>Returns whether the publication names a table itself.</summary>
    public bool Lists(Table table) => tables.ContainsKey(table.Oid);

    /// <summary>Returns the transaction that has added a table to the publication, or null if that does not name it.</summary>
    public long? ListedBy(Table table) => tables.TryGetValue(table.Oid, out (string, long Xid) listing) ? listing.Xid : null;

    /// <summary>Returns whether a table is published as one of all tables, or of its schema. No row filter or column list applies then.</summary>
    public bool CoversWhole(Table table) => IsForAll || schemas.ContainsKey(table.SchemaOid);

    public bool MayFilterRowsOf(Table store) => store.Lineage.Any(level => filtered.Contains(level.Oid));

    public bool Covers(Table table) => table.Lineage.Any(IsMember);

    /// <summary>Returns the table under whose name the changes of a table or partition are sent.</summary>
    public Table SentAs(Table store) => IsViaRoot ? store.Lineage.LastOrDefault(IsMember) ?? store : store;

    /// <summary>
    /// Returns a token for each reason why the changes of a store reach the topic of a table. A token never returns once it has gone, so
    /// one that two surveys share proves that the store was published in between.
    /// </summary>
    public string[] MembershipsOf(Table store, Table table)
    {
        List<string> tokens = IsForAll ? ["all" + PathOf(store, table)] : [];
        foreach (Table level in store.Lineage)
        {
            string path = PathOf(store, level.Lineage.Contains(table) ? table : level);
            if (tables.TryGetValue(level.Oid, out (string Row, long) listing))
                tokens.Add(listing.Row + path);
            if (schemas.TryGetValue(level.SchemaOid, out string? row))
                tokens.Add(Invariant($"{row}:{level.SchemaXid}{path}"));
        }
        return [.. tokens];
    }

    // The transactions that have attached the partitions between two levels.
    private static string PathOf(Table store, Table top) =>
        string.Concat(store.Lineage.TakeWhile(level => level != top).Select(static level => Invariant($"@{level.AttachedXid}")));

    private bool IsMember(Table table) => CoversWhole(table) || Lists(table);
}
