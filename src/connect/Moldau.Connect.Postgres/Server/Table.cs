namespace Moldau.Connect.Postgres;

/// <summary>Represents a table of the database, captured or not.</summary>
/// <param name="Identity">The replica identity: <c>DEFAULT</c>, <c>FULL</c>, <c>NOTHING</c>, or <c>INDEX</c> and its name.</param>
/// <param name="HasIdentity">Whether PostgreSQL can publish updates and deletes of the table. If not, it refuses them once it is
/// published.</param>
internal sealed record Table(long Oid, string Schema, string Name, bool IsPartitioned, bool IsLogged, string Identity, bool HasIdentity)
{
    private const string Query = """
        SELECT c.oid, n.nspname, c.relname, c.relkind = 'p', c.relpersistence = 'p',
          CASE c.relreplident WHEN 'd' THEN 'DEFAULT' WHEN 'f' THEN 'FULL' WHEN 'n' THEN 'NOTHING' ELSE concat('INDEX ', x.relname) END,
          c.relreplident = 'f' OR i.indexrelid IS NOT NULL
        FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
          LEFT JOIN pg_index i ON i.indrelid = c.oid AND i.indisvalid AND i.indimmediate
            AND (c.relreplident = 'd' AND i.indisprimary OR c.relreplident = 'i' AND i.indisreplident)
          LEFT JOIN pg_class x ON x.oid = i.indexrelid
        WHERE c.relkind IN ('r', 'p') AND c.relpersistence <> 't' AND n.nspname NOT IN ('pg_catalog', 'information_schema')
        """;

    private readonly List<Table> children = [];

    public string Quoted => $"{Database.Identifier(Schema)}.{Database.Identifier(Name)}";

    /// <summary>Gets the tables that hold the rows of this one: itself, its partitions, and the tables that inherit from it.</summary>
    public IEnumerable<Table> Stores =>
        children.SelectMany(static child => child.Stores).Prepend(this).Where(static t => !t.IsPartitioned).Distinct();

    /// <summary>Returns all tables, in the order of their names.</summary>
    public static async Task<IReadOnlyList<Table>> ReadAllAsync(Database database, CancellationToken cancellation)
    {
        Dictionary<long, Table> tables = (await database.QueryAsync(Query, cancellation))
            .Select(static r => new Table(Database.Number(r[0]), r[1]!, r[2]!, r[3] == "t", r[4] == "t", r[5]!, r[6] == "t"))
            .ToDictionary(static table => table.Oid);
        foreach (string?[] row in await database.QueryAsync("SELECT inhparent, inhrelid FROM pg_inherits ORDER BY 2", cancellation))
        {
            if (
                tables.TryGetValue(Database.Number(row[0]), out Table? parent)
                && tables.TryGetValue(Database.Number(row[1]), out Table? child)
            )
                parent.children.Add(child);
        }
        return [.. tables.Values.OrderBy(static table => table.ToString(), StringComparer.Ordinal)];
    }

    public static string Names(IEnumerable<Table> tables) => Postgres.Names.List([.. tables.Select(static table => table.ToString())]);

    public override string ToString() => $"{Schema}.{Name}";
}
