using Microsoft.Extensions.Logging;

namespace Moldau.Connect.Postgres;

/// <summary>Represents the table whose topic gets some rows.</summary>
/// <param name="Aliases">The names under which rules for columns can mean the table. See <see cref="Table.Aliases"/>.</param>
internal sealed record Target(long Oid, string Schema, string Name, IReadOnlyList<string> Aliases)
{
    public string FullName { get; } = $"{Schema}.{Name}";

    public bool IsPartitioned { get; init; }

    public static Target Of(Table table) => new(table.Oid, table.Schema, table.Name, table.Aliases) { IsPartitioned = table.IsPartitioned };

    public bool IsSameAs(Target? other) =>
        other is not null && Oid == other.Oid && FullName == other.FullName && Aliases.SequenceEqual(other.Aliases);
}

/// <summary>Holds what the layouts of a task's tables share.</summary>
/// <param name="noteDamage">Is told the table and the cause when a record lacks a value.</param>
internal sealed class LayoutRules(Settings settings, TypeMap types, ILogger logger, Action<string, string> noteDamage)
{
    private readonly HashSet<(string, string)> warned = [];

    public Settings Settings => settings;

    public TypeMap Types => types;

    public static async Task<LayoutRules> ReadAsync(
        Database database,
        Settings settings,
        ILogger logger,
        Action<string, string> noteDamage,
        CancellationToken cancellation
    )
    {
        long moneyScale = Database.Number(await database.ScalarAsync("SELECT scale(0::money::numeric)", cancellation));
        return new(settings, new(settings.Values, (int)moneyScale), logger, noteDamage);
    }

    /// <summary>Logs a problem of a column once.</summary>
    public void Warn(string column, string problem)
    {
        if (warned.Add((column, problem)))
            logger.Column(column, problem);
    }

    /// <summary>Makes a table incomplete because of a value, unless the configuration asks for Debezium's warning.</summary>
    public void Lose(string table, string column, string problem)
    {
        if (settings.Values.OnFailure == ConversionFailure.Incomplete)
            noteDamage(table, $"The column {column} {problem}.");
        else
            Warn($"{table}.{column}", problem);
    }
}

/// <summary>Turns the rows of one version of a table into keys and values.</summary>
/// <remarks>A row arrives as cells: one parsed value or null for each column, captured or not.</remarks>
internal sealed class TableLayout
{
    private readonly LayoutRules rules;
    private readonly IReadOnlyList<string> withheld;

    // Null for a column that is neither in the key nor in the value.
    private readonly ColumnType?[] types;
    private readonly Member[] keyMembers;
    private readonly Member[] rowMembers;
    private readonly int[] required;
    private readonly (int Cell, HashSet<string> Labels)[] enums;
    private readonly Schema? keySchema;

    /// <param name="ownKey">The key of the table, which <c>message.key.columns</c> may replace.</param>
    /// <param name="withheld">Columns to leave out of values, besides those that the filters exclude.</param>
    public TableLayout(
        LayoutRules rules,
        Target target,
        IReadOnlyList<Column> columns,
        IReadOnlyList<string> ownKey,
        IReadOnlyList<string>? withheld = null
    )
    {
        Settings settings = rules.Settings;
        this.rules = rules;
        this.withheld = withheld ?? [];
        Target = target;
        Columns = columns;
        Topic = settings.Topic(settings.Prefix, target.Schema, target.Name);
        List<string> names = [.. columns.Select(static column => column.Name)];
        OwnKey = ownKey.All(names.Contains) ? ownKey : [];
        int[] key = [.. settings.KeyOf(FullName, names, OwnKey).Select(column => names.IndexOf(column))];
        int[] row = [.. CellsInOrder().Where(cell => IsInValue(names[cell]))];
        bool isSignal = settings.Signals.IsSignalTable(FullName);
        types = [.. columns.Select((_, cell) => isSignal || key.Contains(cell) || row.Contains(cell) ? FindType(cell) : null)];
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
            Names.Adjust(Topic + EventSchemas.EnvelopeSuffix, settings.SchemaNames, allowsDots: true),
            RowSchema
        );
    }

    public Target Target { get; }

    public string FullName => Target.FullName;

    public string Topic { get; }

    public IReadOnlyList<Column> Columns { get; }

    /// <summary>Gets the key of the table, or none if the columns lack a part of it.</summary>
    public IReadOnlyList<string> OwnKey { get; }

    /// <summary>Gets the columns in the key of the records.</summary>
    public IEnumerable<string> RecordKey => keyMembers.Select(member => Columns[member.Cell].Name);

    public Schema RowSchema { get; }

    public Schema EnvelopeSchema { get; }

    public bool IsRead(int cell) => types[cell] is not null;

    /// <summary>Returns whether values have a column of some name without a mask.</summary>
    public bool SendsInClear(string name) =>
        rowMembers
            .Select(member => Columns[member.Cell].Name)
            .Any(column => column.Equals(name, StringComparison.OrdinalIgnoreCase) && !IsMasked(column));

    /// <summary>Returns the value of a cell, or null if its column is not read or its field cannot hold it.</summary>
    /// <param name="isOld">Whether the row is the old one of a change, which no copy keeps.</param>
    public object? Parse(int cell, ReadOnlySpan<byte> text, bool isOld = false)
    {
        if (types[cell] is not { } type)
            return null;
        try
        {
            if (type.IsArray && !isOld && CollectionTypes.HasDimensions(text))
                Lose(cell, "has an array of several dimensions, whose elements arrive in one list. No mode keeps the dimensions");
            return type.Parse(text) ?? Unconvertible(cell, isOld);
        }
        catch (Exception failure) when (failure is FormatException or OverflowException)
        {
            return Unconvertible(cell, isOld);
        }
    }

    /// <summary>Returns what stands for a TOAST value that an update has not changed, and PostgreSQL has therefore not sent.</summary>
    /// <param name="isFullExpected">Whether the table has <c>REPLICA IDENTITY FULL</c>, although the partition with the row has not.</param>
    public object? Unavailable(int cell, bool isFullExpected)
    {
        const string when = "in updates that leave a large value unchanged (TOAST). To get the value, set REPLICA IDENTITY to FULL";
        if (types[cell] is not { } type)
            return null;
        string where = isFullExpected ? "for each partition of the table" : "for the table, or for each of its partitions";
        if (type.Unavailable is null)
            Lose(cell, $"is null {when} {where}");
        else if (isFullExpected)
            Lose(cell, $"has a placeholder {when} {where}");
        else
            Warn(cell, $"has a placeholder {when} {where}");
        return type.Unavailable;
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

    // A partition can have its columns in another order than its root, whose order the values keep.
    private IEnumerable<int> CellsInOrder()
    {
        IEnumerable<int> cells = Enumerable.Range(0, Columns.Count);
        return Columns.All(static column => column.Number > 0) ? cells.OrderBy(cell => Columns[cell].Number) : cells;
    }

    private bool IsInValue(string column) => !withheld.Contains(column) && rules.Settings.Columns.AdmitsColumn(Target.Aliases, column);

    private bool IsMasked(string column) => rules.Settings.Rules.MaskPatterns.Any(mask => mask.MatchesColumn(Target.Aliases, column));

    private TableLayout WithOptional(int cell) =>
        new(rules, Target, [.. Columns.Select((column, i) => i == cell ? column with { IsRequired = false } : column)], OwnKey, withheld);

    private void Warn(int cell, string problem) => rules.Warn($"{FullName}.{Columns[cell].Name}", problem);

    private void Lose(int cell, string problem) => rules.Lose(FullName, Columns[cell].Name, problem);

    private object? Unconvertible(int cell, bool isOld)
    {
        string remedy = TypeMap.ModeThatHoldsAll(Columns[cell].Type) is { } mode ? $"Set {mode}" : "No mode can hold it";
        string problem = $"has a value that its field cannot hold, such as NaN in a decimal, so the field is null. {remedy}";
        if (rules.Settings.Values.OnFailure == ConversionFailure.Fail)
            throw new ConnectException($"The column {FullName}.{Columns[cell].Name} has a value that its field cannot hold. {remedy}.");
        if (!isOld)
            Lose(cell, problem);
        return null;
    }

    private ColumnType? FindType(int cell)
    {
        Column column = Columns[cell];
        ColumnType? type = rules.Types.Find(column.Type, column.Modifier);
        if (type is null)
            Warn(
                cell,
                $"is left out, because Debezium has no field for its type {column.Type.Name}. Without include.unknown.datatypes it is text"
            );
        // A mask gives a string, which is no value of another type.
        return type is not null && !column.Type.IsCharacters && IsMasked(column.Name) ? rules.Types.PlainText : type;
    }

    private Member Describe(int cell, bool isInRow)
    {
        Column column = Columns[cell];
        ColumnType type = types[cell]!;
        Schema schema = type.Schema with
        {
            IsOptional = type.Schema.IsOptional || !column.IsRequired,
            DefaultValue = ColumnDefault.Of(column, type),
        };
        object? absent = column.IsRequired ? schema.DefaultValue ?? type.Zero : null;
        if (!isInRow)
            return new(cell, schema, absent, null);
        (Schema changed, Func<object?, object?>? change) = rules.Settings.Rules.Apply(Target, column, schema);
        if (change is null || type.Unavailable is not { } placeholder)
            return new(cell, changed, absent, change);
        // The hash of the placeholder would pass for that of a value.
        return new(cell, changed, absent, value => ReferenceEquals(value, placeholder) ? value : change(value));
    }

    private Schema SchemaOf(Member[] members, string suffix)
    {
        Settings settings = rules.Settings;
        return Schema.Struct(
            members.Select(m => (Names.Adjust(Columns[m.Cell].Name, settings.FieldNames, allowsDots: false), m.Schema))
        ) with
        {
            Name = Names.Adjust(Topic + suffix, settings.SchemaNames, allowsDots: true),
        };
    }

    /// <param name="Absent">The value of a field whose cell is null.</param>
    private sealed record Member(int Cell, Schema Schema, object? Absent, Func<object?, object?>? Change);
}
