using System.CommandLine;
using Moldau.Commands.Schemas;
using Moldau.Operations;
using Moldau.Tables;

namespace Moldau.Commands.Tables;

/// <summary>Defines the arguments that describe a table, and turns them into its definition.</summary>
internal static class TableArguments
{
    private static readonly Argument<string> Topic = new("TOPIC") { Description = "The topic." };

    private static readonly Option<string> To = new("--to")
    {
        Description =
            "The table's own directory, under a warehouse location of the workers: a path, s3://BUCKET/FOLDER, hdfs://NAMENODE/FOLDER, or catalog://CATALOG/NAMESPACE/TABLE.",
        HelpName = "DESTINATION",
        Required = true,
    };

    private static readonly Option<string?> Name = new("--name")
    {
        Description = "The name of the table in commands and metrics. Default: that of the topic.",
        HelpName = "NAME",
    };

    private static readonly Option<string?> Owner = new("--owner")
    {
        Description = "The user whose access to the topic the table needs. Anybody but you needs alter on the cluster. Default: you.",
        HelpName = "USER",
    };

    private static readonly Option<string?> KeyFormat = FormatOption("key", "auto"),
        ValueFormat = FormatOption("value"),
        KeySchema = SchemaOption("key"),
        ValueSchema = SchemaOption("value");

    private static readonly Option<string[]> Epoch = new("--epoch")
    {
        Description = "A number in JSON values that is a timestamp, with its unit: seconds, millis, micros or nanos. Can be repeated.",
        HelpName = "FIELD=UNIT",
    };

    private static readonly Option<string> Mode = new Option<string>("--mode")
    {
        Description =
            "append: a row for each record; latest: upsert by key; debezium: upsert from Debezium's change data capture (CDC) events.",
        HelpName = "MODE",
        DefaultValueFactory = static _ => "append",
    }.AcceptOnlyFromAmong("append", "latest", "debezium");

    private static readonly Option<string?> PartitionBy = new("--partition-by")
    {
        Description =
            "none; day or hour of the record's time; day(COLUMN), hour(COLUMN) or value(COLUMN). Default: day for append, otherwise none.",
        HelpName = "FUNCTION",
    };

    private static readonly Option<double> CommitInterval = new("--commit-interval")
    {
        Description = "How long rows are collected for one commit, from 0.1 to 3600 seconds.",
        HelpName = "SECONDS",
        DefaultValueFactory = static _ => 15,
    };

    /// <summary>Gets the option with which a cluster becomes the writer of another cluster's table.</summary>
    public static Option<bool> TakeOver { get; } =
        new("--take-over")
        {
            Description = "Write the destination even if another cluster has written it so far. That cluster's table then fails.",
        };

    /// <summary>Adds the arguments to a command.</summary>
    public static Command AddTo(Command command)
    {
        command.Add(Topic);
        foreach (
            Option option in (Option[])
                [To, Name, Owner, ValueFormat, ValueSchema, Epoch, KeyFormat, KeySchema, Mode, PartitionBy, CommitInterval]
        )
            command.Add(option);
        return command;
    }

    /// <summary>Returns the definition, and for keys and values whether the command line says their format.</summary>
    /// <exception cref="UsageException">An argument is invalid, or a file cannot be read.</exception>
    /// <exception cref="TableException">The partitioning is invalid.</exception>
    public static (TableDefinition Table, bool HasKeyFormat, bool HasValueFormat) Read(ParseResult parsed)
    {
        string topic = parsed.GetValue(Topic)!;
        (ColumnFormat? keyFormat, string? keySchema) = ReadFormat(parsed, KeyFormat, KeySchema);
        (ColumnFormat? valueFormat, string? valueSchema) = ReadFormat(parsed, ValueFormat, ValueSchema);
        var table = new TableDefinition(parsed.GetValue(Name) ?? topic, topic, DestinationOf(parsed.GetValue(To)!.Trim()))
        {
            Owner = parsed.GetValue(Owner),
            KeyFormat = keyFormat ?? ColumnFormat.Bytes,
            KeySchema = keySchema,
            ValueFormat = valueFormat ?? ColumnFormat.Bytes,
            ValueSchema = valueSchema,
            EpochFields = parsed.GetValue(Epoch),
            Mode = Enum.Parse<TableMode>(parsed.GetValue(Mode)!, ignoreCase: true),
            CommitInterval = TimeArgument.Wait(CommitInterval.Name, parsed.GetValue(CommitInterval)),
        };
        if (parsed.GetValue(PartitionBy) is { } function)
            table = table with { Partitioning = TablePartitioning.Parse(function) };
        return (table, keyFormat is not null, valueFormat is not null);
    }

    // A worker has another working directory. Hadoop writes file:/path.
    private static string DestinationOf(string text) =>
        text.Length == 0 ? throw new UsageException($"{To.Name}: the destination is empty")
        : text.Contains(":/", StringComparison.Ordinal) && !Path.IsPathRooted(text) ? text
        : Path.GetFullPath(text);

    private static (ColumnFormat? Format, string? Schema) ReadFormat(ParseResult parsed, Option<string?> format, Option<string?> schema)
    {
        ColumnFormat? given = parsed.GetValue(format) is { } word ? Enum.Parse<ColumnFormat>(word, ignoreCase: true) : null;
        if (parsed.GetValue(schema) is not { } path)
            return (given, null);
        return given is null or ColumnFormat.Json
            ? (ColumnFormat.Json, SchemaFile.ReadText(path))
            : throw new UsageException($"{schema.Name} is a JSON Schema for {format.Name} json. Other schemas come from a registry");
    }

    private static Option<string?> FormatOption(string part, params string[] others) =>
        new Option<string?>($"--{part}-format")
        {
            Description =
                $"The format of {part}s: registry (Avro, Protobuf or JSON with a schema's id), {string.Join(", ", ["json", "text", .. others])} or bytes. Default: that of the latest records.",
            HelpName = "FORMAT",
        }.AcceptOnlyFromAmong(["registry", "json", "text", "bytes", .. others]);

    private static Option<string?> SchemaOption(string part) =>
        new($"--{part}-schema")
        {
            Description = $"A JSON Schema for {part}s that are JSON without a registry. Default: one is proposed from the latest records.",
            HelpName = "FILE",
        };
}
