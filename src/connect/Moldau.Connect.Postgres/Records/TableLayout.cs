using Microsoft.Extensions.Logging;

namespace Moldau.Connect.Postgres;

/// <summary>Holds what the layouts of a task's tables share.</summary>
internal sealed class LayoutRules(Settings settings, TypeMap types, ILogger logger)
{
    private readonly HashSet<(string, string)> warned = [];

    public Settings Settings => settings;

    public TypeMap Types => types;

    /// <summary>Logs a problem of a column once.</summary>
    public void Warn(string column, string problem)
    {
        if (warned.Add((column, problem)))
            logger.Column(column, problem);
    }
}

/// <summary>Turns the rows of one version of a table into keys and values.</summary>
/// <remarks>A row arrives as cells: one parsed value or null for each column of the table, captured or not.</remarks>
internal sealed class TableLayout
{
    private readonly LayoutRules rules;
    private readonly IReadOnlyList<string> primaryKey;

    // Null for a column that is neither in the key nor in the value.
    private readonly ColumnType?[] types;
    private readonly Member[] keyMembers;
    private readonly Member[] rowMembers;
    private readonly int[] required;
    private readonly (int Cell, HashSet<string> Labels)[] enums;
    private readonly Schema? keySchema;

    public TableLayout(LayoutRules rules, string schema, string name, IReadOnlyList<Column> columns, IReadOnlyList<string> primaryKey)
    {
        (this.rules, SchemaName, Name, Columns, this.primaryKey) = (rules, schema, name, columns, primaryKey);
        Settings settings = rules.Settings;
        (FullName, Topic) = ($"{schema}.{name}", settings.Topic(settings.Prefix, schema, name));
        List<string> names = [.. columns.Select(static column => column.Name)];
        string[] chosenKey = [.. settings.KeyColumns(FullName, names)];
        int[] key = [.. (chosenKey.Length > 0 ? chosenKey : primaryKey).Select(column => names.IndexOf(column))];
        int[] row = [.. Enumerable.Range(0, names.Count).Where(cell => settings.Columns.Admits($"{FullName}.{names[cell]}"))];
        types = [.. columns.Select((_, cell) => key.Contains(cell) || row.Contains(cell) ? FindType(cell) : null)];
        keyMembers = [.. key.Where(IsRead).Select(cell => Describe(cell, isInRow: false))];
        rowMembers = [.. row.Where(IsRead).Select(cell => Describe(cell, isInRow: true))];
        required = [.. key.Union(row).Where(cell => IsRead(cell) && columns[cell].IsRequired)];
        enums =
        [
            .. from cell in key.Union(row)
            let labels = columns[cell].Type.Resolve(-1).Type.Labels
            where labels is not null
            select (cell, labels.ToHashSet()),
        ];
        keySchema = keyMembers.Length == 0 ? null : SchemaOf(keyMembers, ".Key");
        RowSchema = SchemaOf(rowMembers, ".Value").Optional();
        EnvelopeSchema = EventSchemas.Envelope(
            Names.Adjust(Topic + EventSchemas.EnvelopeSuffix, settings.SchemaNameMode, allowsDots: true),
            RowSchema
        );
    }

    public string SchemaName { get; }

    public string Name { get; }

    public string FullName { get; }

    public string Topic { get; }

    public IReadOnlyList<Column> Columns { get; }

    public Schema RowSchema { get; }

    public Schema EnvelopeSchema { get; }

    public bool IsRead(int cell) => types[cell] is not null;

    /// <summary>Returns the value of a cell, or null if its column is not read or its field cannot hold it.</summary>
    public object? Parse(int cell, ReadOnlySpan<byte> text)
    {
        if (types[cell] is not { } type)
            return null;
        try
        {
            return type.Parse(text) ?? Unconvertible(cell);
        }
        catch (Exception failure) when (failure is FormatException or OverflowException)
        {
            return Unconvertible(cell);
        }
    }

    /// <summary>Returns what stands for a TOAST value that an update has not changed, and PostgreSQL has therefore not sent.</summary>
    public object? Unavailable(int cell)
    {
        if (types[cell] is { } type)
        {
            const string remedy =
                " in updates that leave a large value unchanged (TOAST). To get the value, set the table's REPLICA IDENTITY to FULL";
            Warn(cell, type.Unavailable is null ? "is null" + remedy : "has a placeholder" + remedy);
        }
        return types[cell]?.Unavailable;
    }

    /// <summary>
    /// Returns a layout in which a new row has a value for each required field. It is another one if NOT NULL is younger than the row, or a
    /// value could not be converted: the field then becomes optional, because a zero would pass for data.
    /// </summary>
    public TableLayout Admitting(object?[] cells)
    {
        foreach (int cell in required)
        {
            if (cells[cell] is null)
                return WithOptional(cell).Admitting(cells);
        }
        return this;
    }

    /// <summary>Returns whether a row has a label of an enum that this layout has not seen, and remembers the label.</summary>
    public bool MeetsNewLabel(object?[] cells)
    {
        bool isNew = false;
        foreach ((int cell, HashSet<string> labels) in enums)
            isNew |= cells[cell] is string label && labels.Add(label);
        return isNew;
    }

    /// <summary>Warns of the columns of the key that old rows lack, because the replica identity does not have them.</summary>
    public void WarnOfKeyOutside(IEnumerable<string> identity)
    {
        const string problem =
            "is in the key but not in the replica identity, so deletes have null or zero in its place, and an update can look like a "
            + "change of the key. Set the table's REPLICA IDENTITY to FULL";
        foreach (Member member in keyMembers.Where(member => !identity.Contains(Columns[member.Cell].Name)))
            Warn(member.Cell, problem);
    }

    public Struct? Key(object?[] cells) => keySchema is null ? null : Build(keySchema, keyMembers, cells);

    public Struct Row(object?[] cells) => Build(RowSchema, rowMembers, cells);

    private static Struct Build(Schema schema, Member[] members, object?[] cells)
    {
        object?[] values = new object?[members.Length];
        for (int i = 0; i < values.Length; i++)
        {
            Member member = members[i];
            object? value = cells[member.Cell] ?? member.Absent;
            values[i] = member.Change is null ? value : member.Change(value);
        }
        return new(schema, values);
    }

    private TableLayout WithOptional(int cell) =>
        new(
            rules,
            SchemaName,
            Name,
            [.. Columns.Select((column, i) => i == cell ? column with { IsRequired = false } : column)],
            primaryKey
        );

    private void Warn(int cell, string problem) => rules.Warn($"{FullName}.{Columns[cell].Name}", problem);

    private object? Unconvertible(int cell)
    {
        const string cause =
            "has a value that its field cannot hold, such as NaN in a decimal. Choose a mode for its type that gives strings";
        if (rules.Settings.Config.GetString("event.converting.failure.handling.mode") == "fail")
            throw new ConnectException($"The column {FullName}.{Columns[cell].Name} {cause}.");
        Warn(cell, cause + "; until then the field is null");
        return null;
    }

    private ColumnType? FindType(int cell)
    {
        ColumnType? type = rules.Types.Find(Columns[cell].Type, Columns[cell].Modifier);
        if (type is null)
            Warn(cell, $"is left out, because Debezium has no field for its type {Columns[cell].Type.Name}. See include.unknown.datatypes");
        return type;
    }

    private Member Describe(int cell, bool isInRow)
    {
        (Column column, ColumnType type) = (Columns[cell], types[cell]!);
        Schema schema = type.Schema with
        {
            IsOptional = type.Schema.IsOptional || !column.IsRequired,
            DefaultValue = ColumnDefault.Of(column, type),
        };
        (schema, Func<object?, object?>? change) = isInRow
            ? rules.Settings.Rules.Apply(FullName, column, schema, problem => Warn(cell, problem))
            : (schema, null);
        return new(cell, schema, column.IsRequired ? schema.DefaultValue ?? type.Zero : null, change);
    }

    private Schema SchemaOf(Member[] members, string suffix)
    {
        Settings settings = rules.Settings;
        return Schema.Struct(
            members.Select(m => (Names.Adjust(Columns[m.Cell].Name, settings.FieldNameMode, allowsDots: false), m.Schema))
        ) with
        {
            Name = Names.Adjust(Topic + suffix, settings.SchemaNameMode, allowsDots: true),
        };
    }

    /// <param name="Absent">The value of a field whose cell is null.</param>
    private sealed record Member(int Cell, Schema Schema, object? Absent, Func<object?, object?>? Change);
}
