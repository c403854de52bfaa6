using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

/// <summary>Represents a table, with or without a partition, an index and a TOAST table, and random statements that are run on it.</summary>
internal sealed class RandomScript
{
    private const string Commit = "COMMIT; BEGIN";

    private readonly Random random;
    private readonly string store;
    private readonly bool isListed;
    private bool isAway;
    private int lastId = 2;

    /// <param name="isListed">Whether the publication lists its tables by name.</param>
    public RandomScript(int number, Random random, bool isListed)
    {
        this.random = random;
        this.isListed = isListed;
        Root = $"t{Text(number)}";
        store = random.Next(3) > 0 ? $"p{Text(number)}" : Root;
        string columns = $"(id int {Either("PRIMARY KEY", "")}, version int DEFAULT 0, note {Either("text", "int")})";
        bool isNew = random.Next(3) == 0;
        isAway = isNew && (IsPartition ? random.Next(2) == 0 : isListed);
        string shape = IsPartition && !isAway ? $"PARTITION OF {Root} DEFAULT" : columns;
        string creation = $"CREATE TABLE {store} {shape}; ALTER TABLE {store} REPLICA IDENTITY FULL;";
        string root = IsPartition ? $"CREATE TABLE {Root} {columns} PARTITION BY LIST (id); ALTER TABLE {Root} REPLICA IDENTITY FULL;" : "";
        string listing = isListed && (IsPartition || !isNew) ? $"ALTER PUBLICATION dbz_publication ADD TABLE {Root};" : "";
        Setup = root + (isNew ? "" : creation + Either($"INSERT INTO {store} VALUES (1), (2);", "")) + listing;
        First = $"BEGIN; {(isNew ? creation : "")} {Steps()}; COMMIT";
        Second = $"BEGIN; {Steps()}; {(isAway ? LeaveOrReturn() : "")}; ALTER TABLE {store} SET LOGGED; COMMIT";
    }

    public string Root { get; }

    /// <summary>Gets the statements that run before the connector starts.</summary>
    public string Setup { get; }

    /// <summary>Gets the later statements, with a bar between those that must be sent apart.</summary>
    public string First { get; }

    /// <summary>Gets those that follow, perhaps after a survey.</summary>
    public string Second { get; }

    private bool IsPartition => store != Root;

    // A table of a publication for all tables leaves the filters by its name.
    private string Name => isAway && !IsPartition && !isListed ? $"away_{store}" : store;

    public override string ToString() => $"{Setup} / {First} / {Second}";

    private string Either(string one, string other) => random.Next(2) == 0 ? one : other;

    private string Steps() => string.Join("; ", Enumerable.Range(0, random.Next(5)).Select(_ => Step()));

    private string Step() =>
        random.Next(19) switch
        {
            < 4 => $"INSERT INTO {Name} VALUES ({Text(++lastId)}), ({Text(++lastId)})",
            4 => $"DELETE FROM {Name} WHERE id = (SELECT min(id) FROM {Name})",
            5 => $"DELETE FROM {Name}",
            6 => $"UPDATE {Name} SET version = version + 1",
            7 => $"TRUNCATE {Name}",
            8 => $"TRUNCATE {(IsPartition ? Root : Name)}",
            9 => $"ALTER TABLE {Name} SET {(isListed && !IsPartition ? "LOGGED" : "UNLOGGED")}",
            10 => $"ALTER TABLE {Name} SET LOGGED",
            11 => $"ALTER TABLE {(IsPartition && !isAway ? Root : Name)} ALTER version TYPE int USING version + 1",
            12 => Either($"GRANT SELECT ON {Name} TO PUBLIC", $"REINDEX TABLE {Name}"),
            13 => "SAVEPOINT s",
            14 => LeaveOrReturn(),
            15 => $"COMMIT|VACUUM FULL {Name}|BEGIN",
            _ => Commit,
        };

    private string LeaveOrReturn()
    {
        string before = Name;
        isAway = !isAway;
        if (IsPartition)
            return isAway ? $"ALTER TABLE {Root} DETACH PARTITION {store}" : $"ALTER TABLE {Root} ATTACH PARTITION {store} DEFAULT";
        return isListed
            ? $"ALTER PUBLICATION dbz_publication {(isAway ? "DROP" : "ADD")} TABLE {store}"
            : $"ALTER TABLE {before} RENAME TO {Name}";
    }
}
