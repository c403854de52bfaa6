namespace Moldau.Connect.Postgres;

/// <summary>Defines what a new file of a table means for its rows, if the stream has no truncation that explains it.</summary>
internal enum Rewrite
{
    /// <summary>The rows were moved as they are, as by <c>VACUUM FULL</c>.</summary>
    Moved,

    /// <summary>A column was changed or added, with a new value in each row.</summary>
    NewValues,

    /// <summary>That has happened to a column of the key.</summary>
    NewKeys,

    /// <summary>The table has no rows.</summary>
    Empty,

    /// <summary>No row is older than the file, as after a truncation or a time as an unlogged table.</summary>
    Replaced,
}

/// <summary>Finds out why a table has a new file. Such statements change rows without a change in the stream.</summary>
internal static class RewriteProbe
{
    private const int SampleRows = 1000;

    /// <param name="checkedXid">A transaction id from before the rewrite.</param>
    public static async Task<Rewrite> ExplainAsync(Database database, Table store, long checkedXid, CancellationToken cancellation)
    {
        // The rewrite has written the rows of the table and of its indexes in pg_class. Later statements can only have made them younger.
        // Moved rows keep their xmin, whose age is negative once the ids have wrapped around.
        string query = Invariant(
            $"""
            WITH rewrite AS (
              SELECT max(age(xmin)) AS age FROM pg_class
              WHERE oid = {store.Oid} OR oid IN (SELECT indexrelid FROM pg_index WHERE indrelid = {store.Oid})
            ), changed AS (
              SELECT attname FROM pg_attribute, rewrite WHERE attrelid = {store.Oid} AND attnum > 0 AND NOT attisdropped
                AND age(xmin) BETWEEN 0 AND greatest(rewrite.age, age('{checkedXid & uint.MaxValue}'::xid))
            )
            SELECT (SELECT string_agg(attname, chr(1)) FROM changed), count(*) > 0, bool_or(sample.age > rewrite.age OR sample.age < 0)
            FROM rewrite, (SELECT age(xmin) AS age FROM ONLY {store.Quoted} LIMIT {SampleRows}) sample
            """
        );
        string?[] row = (await database.QueryBrieflyAsync(query, cancellation))[0];
        if (row[1] != "t")
            return Rewrite.Empty;
        if (row[0] is { } changed)
            return changed.Split('\x01').Intersect(store.Key).Any() ? Rewrite.NewKeys : Rewrite.NewValues;
        return row[2] == "t" ? Rewrite.Moved : Rewrite.Replaced;
    }
}
