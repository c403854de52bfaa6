using System.Text;
using Npgsql;

namespace Moldau.Connect.Postgres;

/// <summary>Reads from the table the values that a change lacks, as Debezium's <c>ReselectColumnsPostProcessor</c> does.</summary>
/// <remarks>They are the values of this moment, which can be newer than the change. A later change then follows with the same ones.</remarks>
internal sealed class Reselection
{
    private readonly Database database;
    private readonly ReselectSettings settings;
    private readonly LayoutRules rules;
    private readonly TableLayout layout;
    private readonly int[] key;
    private readonly int[] cells;

    public Reselection(Database database, ReselectSettings settings, LayoutRules rules, TableLayout layout)
    {
        this.database = database;
        this.settings = settings;
        this.rules = rules;
        this.layout = layout;
        int[] all = [.. Enumerable.Range(0, layout.Columns.Count)];
        IEnumerable<string> names = settings.UsesRecordKey ? layout.RecordKey : layout.OwnKey;
        key = [.. all.Where(cell => names.Contains(layout.Columns[cell].Name))];
        cells = [.. all.Where(cell => layout.IsRead(cell) && settings.Filter.Admits($"{layout.FullName}:{layout.Columns[cell].Name}"))];
    }

    public bool IsKey(int cell) => key.Contains(cell);

    /// <summary>Fills the cells of a new row that are unchanged or null, as far as the configuration asks for that.</summary>
    /// <exception cref="ConnectException">The row cannot be read, and the configuration makes that an error.</exception>
    public async Task FillAsync(StreamedTable table, CancellationToken cancellation)
    {
        int[] wanted = [.. cells.Where(cell => table.Cells[cell] is null && IsWanted(table.Unchanged.Contains(cell)))];
        if (wanted.Length == 0 || await ReadAsync(table, wanted, cancellation) is not { } row)
            return;
        foreach ((int cell, string? text) in wanted.Zip(row))
        {
            table.Cells[cell] = text is null ? null : layout.Parse(cell, Encoding.UTF8.GetBytes(text));
            table.Unchanged.Remove(cell);
        }
    }

    private bool IsWanted(bool isUnchanged) => isUnchanged ? settings.ReadsUnchanged : settings.ReadsNulls;

    private string NameOf(int cell) => Database.Identifier(layout.Columns[cell].Name);

    private async Task<string?[]?> ReadAsync(StreamedTable table, int[] wanted, CancellationToken cancellation)
    {
        if (key.Length == 0 || !key.All(table.KeyTexts.ContainsKey))
            return Fail(wanted, "the change has no key");
        string name = $"{Database.Identifier(layout.Target.Schema)}.{Database.Identifier(layout.Target.Name)}";
        string from = layout.Target.IsPartitioned ? name : $"ONLY {name}";
        string condition = string.Join(" AND ", key.Select(cell => $"{NameOf(cell)} = {Database.Literal(table.KeyTexts[cell])}"));
        try
        {
            string query = $"SELECT {string.Join(", ", wanted.Select(NameOf))} FROM {from} WHERE {condition} LIMIT 2";
            return await database.QueryAsync(query, cancellation) is [var row]
                ? row
                : Fail(wanted, "its key does not find one row any more");
        }
        catch (PostgresException failure) when (Database.ConcernsStatement(failure))
        {
            // Unlike after a change of the row, no later record brings the value.
            rules.Lose(
                layout.FullName,
                layout.Columns[wanted[0]].Name,
                $"could not be read again for a change: {Database.TextOf(failure)}"
            );
            return Fail(wanted, Database.TextOf(failure));
        }
    }

    private string?[]? Fail(int[] wanted, string cause)
    {
        string column = $"{layout.FullName}.{layout.Columns[wanted[0]].Name}";
        if (settings.FailsOnError)
            throw new ConnectException($"The column {column} could not be read again, and reselect.error.handling.mode is fail: {cause}.");
        rules.Warn(column, $"could not be read again for a change: {cause}");
        return null;
    }
}
