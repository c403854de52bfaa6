namespace Moldau.Connect.Postgres;

/// <summary>Represents a column, as the catalog or the stream describes it.</summary>
/// <param name="Modifier">The <c>atttypmod</c>, which holds a length, precision or scale, or -1.</param>
/// <param name="Default">The expression of the default, or null.</param>
internal sealed record Column(string Name, SqlType Type, int Modifier, bool IsRequired, string? Default)
{
    /// <summary>Gets the number of the column in the catalog, or 0 if the catalog has no column of this name any more.</summary>
    public int Number { get; init; }

    public Generated Generated { get; init; }
}

/// <summary>Represents a column as the stream describes it.</summary>
/// <param name="IsIdentity">Whether it belongs to the replica identity.</param>
internal sealed record SentColumn(string Name, long Type, int Modifier, bool IsIdentity);

/// <summary>Represents a table as the stream describes it: with the name and the columns that it had at that point of the WAL.</summary>
internal sealed record Relation(long Oid, string Schema, string Name, IdentityKind Identity, IReadOnlyList<SentColumn> Columns)
{
    public string FullName => $"{Schema}.{Name}";

    /// <summary>Gets the columns that an old row has, or none if it has all.</summary>
    public string[] IdentityColumns =>
        [.. Columns.Where(column => column.IsIdentity && Identity != IdentityKind.Full).Select(static column => column.Name)];
}

/// <summary>Reads what records need from the system catalog: types, defaults, NOT NULL and keys.</summary>
internal sealed class Catalog(Database database, LayoutRules rules)
{
    private readonly Dictionary<long, SqlType> types = [];

    /// <summary>Makes the next description read its types again, after an enum has got a label.</summary>
    public void ForgetTypes() => types.Clear();

    /// <summary>Describes a table with all its columns.</summary>
    public async Task<TableLayout> DescribeAsync(Table table, CancellationToken cancellation) =>
        new(rules, Target.Of(table), await ColumnsAsync(table.Oid, cancellation), table.Key);

    /// <summary>
    /// Returns the columns of a table in the stream. The catalog may be newer than the change, so it only adds what the stream does not say.
    /// </summary>
    /// <param name="present">The columns that the table has now.</param>
    public async Task<List<Column>> ColumnsAsync(Relation relation, IReadOnlyList<Column> present, CancellationToken cancellation)
    {
        Dictionary<string, Column> byName = present.ToDictionary(static column => column.Name);
        string[] identity = relation.IdentityColumns;
        List<Column> columns = [];
        foreach (SentColumn sent in relation.Columns)
        {
            Column? now = byName.GetValueOrDefault(sent.Name);
            bool isRequired = now?.IsRequired ?? identity.Contains(sent.Name);
            SqlType type = await TypeAsync(sent.Type, cancellation);
            columns.Add(new(sent.Name, type, sent.Modifier, isRequired, now?.Default) { Number = now?.Number ?? 0 });
        }
        return columns;
    }

    public async Task<List<Column>> ColumnsAsync(long table, CancellationToken cancellation)
    {
        // Given the table, pg_get_expr would wait for its lock. A default refers to no column, and so needs none.
        string query = Invariant(
            $"""
            SELECT attname, atttypid, atttypmod, attnotnull OR typnotnull, CASE WHEN attgenerated = '' THEN pg_get_expr(adbin, 0) END,
              attnum, attgenerated
            FROM pg_attribute JOIN pg_type t ON t.oid = atttypid LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
            WHERE attrelid = {table} AND attnum > 0 AND NOT attisdropped ORDER BY attnum
            """
        );
        List<Column> columns = [];
        foreach (string?[] row in await database.QueryAsync(query, cancellation))
        {
            SqlType type = await TypeAsync(Database.Number(row[1]), cancellation);
            columns.Add(
                new(row[0]!, type, (int)Database.Number(row[2]), row[3] == "t", row[4])
                {
                    Number = (int)Database.Number(row[5]),
                    Generated = Table.GeneratedOf(row[6]),
                }
            );
        }
        return columns;
    }

    /// <summary>Returns the key of a table. Without a primary key, Debezium takes the first unique index that has no expression.</summary>
    /// <returns>The columns, and whether they tell all rows apart, which a partial index or a NULL prevents.</returns>
    public async Task<(string[] Columns, bool IsTotal)> KeyAsync(long table, CancellationToken cancellation)
    {
        string query = Invariant(
            $"""
            SELECT attname, attnotnull AND indpred IS NULL AND indisvalid FROM (
              SELECT indkey, indnkeyatts, indpred, indisvalid FROM pg_index JOIN pg_class c ON c.oid = indexrelid
              WHERE indrelid = {table} AND indisunique AND indexprs IS NULL ORDER BY indisprimary DESC, relname LIMIT 1
            ) i, unnest(indkey) WITH ORDINALITY k(number, place) JOIN pg_attribute ON attrelid = {table} AND attnum = number
            WHERE place <= indnkeyatts ORDER BY place
            """
        );
        List<string?[]> rows = await database.QueryAsync(query, cancellation);
        return ([.. rows.Select(static row => row[0]!)], rows.Count > 0 && rows.TrueForAll(static row => row[1] == "t"));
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
        SqlType type = rows.FirstOrDefault() switch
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
        types[oid] = type;
        return type;
    }
}
