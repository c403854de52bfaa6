using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Schemas;
using Moldau.Tables.Catalogs;
using Moldau.Tables.Decoding;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Places;
using Moldau.Tables.Writing;

namespace Moldau.Tables.Definitions;

/// <summary>Checks a definition. The worker does that again, because anyone who may write the topic can skip the admin.</summary>
internal static class DefinitionCheck
{
    public const int NameLettersMax = 100;

    private const int OwnerLettersMax = 500,
        SchemaLettersMax = 200_000;

    public static bool IsName(string name) =>
        name.Length is > 0 and <= NameLettersMax && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');

    /// <summary>Returns an owner as ACLs name it: <c>User:alice</c> for <c>alice</c>.</summary>
    /// <exception cref="TableException">It is not one principal.</exception>
    public static string NormalizeOwner(string owner)
    {
        owner = owner.Contains(':') ? owner.Trim() : $"User:{owner.Trim()}";
        return owner.Split(':', 2) is [not "", not ("" or "*")] && owner.Length <= OwnerLettersMax && !owner.Any(char.IsControl)
            ? owner
            : throw Invalid($"the owner of a table is one user, such as alice or User:alice, of at most {OwnerLettersMax} characters");
    }

    /// <summary>Returns the definition with its destination in the normal form.</summary>
    /// <exception cref="TableException">It is not valid.</exception>
    public static TableDefinition Normalize(TableDefinition table)
    {
        if (!IsName(table.Name))
            throw Invalid($"the name of a table has 1 to {NameLettersMax} letters, digits, dots, hyphens and underscores");
        if (table.CommitInterval < TimeSpan.FromMilliseconds(100) || table.CommitInterval > TimeSpan.FromHours(1))
            throw Invalid("the commit interval must be between 100 milliseconds and 1 hour");
        if (!Enum.IsDefined(table.Mode) || !Enum.IsDefined(table.Partitioning.Kind))
            throw Invalid("the mode or the partitioning is unknown");
        if (table.Partitioning is { Kind: PartitionKind.Value, Column: null } or { Kind: PartitionKind.None, Column: not null })
            throw Invalid("partitioning by value needs a column, and none takes no column");
        if (table is { Mode: TableMode.Debezium, ValueFormat: ColumnFormat.Bytes or ColumnFormat.Text })
            throw Invalid("Debezium's events need the value format json or registry");
        if (table.ValueFormat == ColumnFormat.Auto)
            throw Invalid("only keys have the format auto");
        CheckFormat("key", table.KeyFormat, table.KeySchema);
        CheckFormat("value", table.ValueFormat, table.ValueSchema);
        table = DeclareEpochs(table);
        ColumnsOf(table, GivenOf(table, isKey: true), GivenOf(table, isKey: false));
        string destination = table.Destination.Trim();
        return table with
        {
            Owner = table.Owner is null ? null : NormalizeOwner(table.Owner),
            Destination = CatalogAddress.Find(destination)?.ToString() ?? Location.ParseDestination(destination).ToString(),
        };
    }

    /// <summary>Returns the decoder of a valid definition's keys or values; null if only records tell their fields.</summary>
    /// <exception cref="TableException">The schema describes no row.</exception>
    public static RecordDecoder? GivenOf(TableDefinition table, bool isKey)
    {
        try
        {
            return new DecoderCache(new RowLayout(table), isKey, registry: null, owner: null).Given(IcebergType.StructOf([]));
        }
        catch (SchemaDataException e)
        {
            throw Invalid($"the schema gives no columns: {e.Message}");
        }
    }

    /// <summary>Returns the names of the fields of keys in JSON.</summary>
    /// <exception cref="TableException">The schema is not valid.</exception>
    public static string[] KeyFieldsOf(ColumnFormat format, string? schema)
    {
        CheckFormat("key", format, schema);
        return JsonDecoders.FieldsOf(schema);
    }

    /// <summary>Returns the columns that a new table gets from some keys and values.</summary>
    /// <exception cref="TableException">They make no table, or lack the column of the partitioning.</exception>
    public static IReadOnlyList<TableColumn> ColumnsOf(TableDefinition table, RecordDecoder? key, RecordDecoder? value)
    {
        try
        {
            var evolution = new SchemaEvolution(IcebergType.StructOf([]), 0, []);
            new RowLayout(table).AddTo(evolution, key, value);
            if (
                value is not null
                && (
                    key is not null
                    || table.Partitioning.Column?.StartsWith(RowLayout.KeyColumn, StringComparison.OrdinalIgnoreCase) != true
                )
                && PartitionPlan.FindSource(evolution.Schema, table.Partitioning, out _) is { } problem
            )
                throw Invalid(
                    $"{problem}. The columns: {string.Join(", ", TableColumn.AllOf(evolution.Schema).Select(static c => c.Name).Take(50))}"
                );
            return TableColumn.AllOf(evolution.Schema);
        }
        catch (SchemaDataException e)
        {
            throw Invalid($"the schema gives no columns: {e.Message}");
        }
    }

    private static TableDefinition DeclareEpochs(TableDefinition table)
    {
        if (table.EpochFields is not { Count: > 0 } fields)
            return table with { EpochFields = null };
        try
        {
            return table.ValueSchema is { } schema
                ? table with
                {
                    ValueSchema = DefinitionSchema.WithEpochs(schema, fields),
                    EpochFields = null,
                }
                : throw Invalid(
                    "only numbers in JSON without a registry can be declared as timestamps; a schema has logical types for that"
                );
        }
        catch (Exception e) when (e is FormatException or InvalidDataException)
        {
            throw Invalid(e.Message);
        }
    }

    private static void CheckFormat(string part, ColumnFormat format, string? schema)
    {
        if (!Enum.IsDefined(format))
            throw Invalid($"the {part} format is unknown");
        if ((format == ColumnFormat.Json) != (schema is not null))
            throw Invalid(
                schema is null
                    ? $"the {part} format json needs a JSON Schema. Give one: none of the latest {part}s is a JSON object from which to propose it"
                    : $"only the {part} format json takes a JSON Schema"
            );
        if (schema?.Length > SchemaLettersMax)
            throw Invalid($"the {part} schema has more than {SchemaLettersMax} characters; use a registry");
        try
        {
            RecordDecoder.Of(format, schema);
        }
        catch (Exception e) when (e is SchemaException or SchemaDataException)
        {
            throw Invalid($"the {part} schema is no valid JSON Schema: {e.Message}");
        }
    }

    private static TableException Invalid(string message) => new(TableFailure.Invalid, message);
}
