using Microsoft.Extensions.Logging;

namespace Moldau.Connect.Postgres;

/// <summary>Represents a column, as the catalog or the stream describes it.</summary>
/// <param name="Modifier">The <c>atttypmod</c>, which holds a length, precision or scale, or -1.</param>
/// <param name="Default">The expression of the default, or null.</param>
internal sealed record Column(string Name, SqlType Type, int Modifier, bool IsRequired, string? Default);

/// <summary>Represents a table as the stream describes it: with the columns that it had at that point of the WAL.</summary>
/// <param name="HasPrimaryIdentity">Whether the replica identity is the primary key.</param>
internal sealed record Relation(
    long Oid,
    string Schema,
    string Name,
    bool HasPrimaryIdentity,
    bool HasFullIdentity,
    IReadOnlyList<(string Name, long Type, int Modifier, bool IsIdentity)> Columns
);

/// <summary>Reads what records need from the system catalog: types, defaults, NOT NULL and keys.</summary>
internal sealed class Catalog
{
    private readonly Dictionary<long, SqlType> types = [];
    private readonly Database database;
    private readonly LayoutRules rules;

    private Catalog(Database database, Settings settings, LayoutRules rules, IReadOnlyList<Table> tables)
    {
        (this.database, this.rules, Tables) = (database, rules, tables);
        Captured = [.. tables.Where(table => settings.Captures(table.Schema, table.Name))];
    }

    /// <summary>Gets the tables that existed when this instance was created.</summary>
    public IReadOnlyList<Table> Tables { get; }

    public IReadOnlyList<Table> Captured { get; }

    public static async Task<Catalog> ReadAsync(Database database, Settings settings, ILogger logger, CancellationToken cancellation)
    {
        long moneyScale = Database.Number((await database.QueryAsync("SELECT scale(0::money::numeric)", cancellation))[0][0]);
        LayoutRules rules = new(settings, new(settings, (int)moneyScale), logger);
        return new(database, settings, rules, await Table.ReadAllAsync(database, cancellation));
    }

    /// <summary>Returns the warnings of the configuration, given the tables that exist.</summary>
    public async Task<List<ConfigProblem>> FindWarningsAsync(CancellationToken cancellation)
    {
        List<TableLayout> layouts = [];
        // Describing the tables also logs the columns that are left out, before any record is written.
        foreach (Table table in Captured)
            layouts.Add(await DescribeAsync(table, cancellation));
        Settings settings = rules.Settings;
        return [.. settings.Warnings, .. UnmatchedPatterns.Find(Tables, layouts, settings), .. NullDefaults.Find(layouts, settings)];
    }

    /// <summary>Makes the next description read its types again, after an enum has got a label.</summary>
    public void ForgetTypes() => types.Clear();

    public async Task<TableLayout> DescribeAsync(Table table, CancellationToken cancellation) =>
        new(rules, table.Schema, table.Name, await ColumnsAsync(table.Oid, cancellation), await KeyAsync(table.Oid, cancellation));

    /// <summary>
    /// Describes a table of the stream. The catalog may be newer than the change, so it only adds what the stream does not say.
    /// </summary>
    public async Task<TableLayout> DescribeAsync(Relation relation, CancellationToken cancellation)
    {
        Dictionary<string, Column> present = (await ColumnsAsync(relation.Oid, cancellation)).ToDictionary(static column => column.Name);
        List<Column> columns = [];
        foreach ((string name, long type, int modifier, bool isIdentity) in relation.Columns)
        {
            Column? now = present.GetValueOrDefault(name);
            bool isRequired = now?.IsRequired ?? (isIdentity && !relation.HasFullIdentity);
            columns.Add(new(name, await TypeAsync(type, cancellation), modifier, isRequired, now?.Default));
        }
        string[] key = await KeyAsync(relation.Oid, cancellation);
        string[] identity =
        [
            .. relation.Columns.Where(column => column.IsIdentity && !relation.HasFullIdentity).Select(static c => c.Name),
        ];
        bool isCurrent =
            relation.HasPrimaryIdentity && identity.Length > 0
                ? key.ToHashSet().SetEquals(identity)
                : key.Length > 0 && key.All(name => columns.Exists(column => column.Name == name));
        TableLayout layout = new(rules, relation.Schema, relation.Name, columns, isCurrent ? key : identity);
        if (identity.Length > 0)
            layout.WarnOfKeyOutside(identity);
        return layout;
    }

    private async Task<List<Column>> ColumnsAsync(long table, CancellationToken cancellation)
    {
        string query = Invariant(
            $"""
            SELECT attname, atttypid, atttypmod, attnotnull OR typnotnull, CASE WHEN attgenerated = '' THEN pg_get_expr(adbin, adrelid) END
            FROM pg_attribute JOIN pg_type t ON t.oid = atttypid LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
            WHERE attrelid = {table} AND attnum > 0 AND NOT attisdropped ORDER BY attnum
            """
        );
        List<Column> columns = [];
        foreach (string?[] row in await database.QueryAsync(query, cancellation))
            columns.Add(
                new(row[0]!, await TypeAsync(Database.Number(row[1]), cancellation), (int)Database.Number(row[2]), row[3] == "t", row[4])
            );
        return columns;
    }

    // Without a primary key, Debezium takes the first unique index that has no expression.
    private async Task<string[]> KeyAsync(long table, CancellationToken cancellation)
    {
        string query = Invariant(
            $"""
            SELECT attname FROM (
              SELECT indkey, indnkeyatts FROM pg_index JOIN pg_class c ON c.oid = indexrelid
              WHERE indrelid = {table} AND indisunique AND indexprs IS NULL ORDER BY indisprimary DESC, relname LIMIT 1
            ) i, unnest(indkey) WITH ORDINALITY k(number, place) JOIN pg_attribute ON attrelid = {table} AND attnum = number
            WHERE place <= indnkeyatts ORDER BY place
            """
        );
        return [.. (await database.QueryAsync(query, cancellation)).Select(static row => row[0]!)];
    }

    private async Task<SqlType> TypeAsync(long oid, CancellationToken cancellation)
    {
        if (types.TryGetValue(oid, out SqlType? known))
            return known;
        string query = Invariant(
            $"""
            SELECT typname, typtype, typbasetype, typtypmod, CASE WHEN typcategory = 'A' AND typlen = -1 THEN typelem ELSE 0 END, enumlabel
            FROM pg_type t LEFT JOIN pg_enum ON enumtypid = t.oid WHERE t.oid = {oid} ORDER BY enumsortorder
            """
        );
        List<string?[]> rows = await database.QueryAsync(query, cancellation);
        // A type that has been dropped since the change still has its text.
        return types[oid] = rows.FirstOrDefault() switch
        {
            null => new("text"),
            [var name, "d", var parent, var modifier, ..] => new(name!)
            {
                Base = await TypeAsync(Database.Number(parent), cancellation),
                BaseModifier = (int)Database.Number(modifier),
            },
            [var name, "e", ..] => new(name!) { Labels = [.. rows.Select(static row => row[5]).OfType<string>()] },
            [var name, .., not "0" and var element, _] => new(name!) { Element = await TypeAsync(Database.Number(element), cancellation) },
            var row => new(row[0]!),
        };
    }
}
