using System.Buffers;
using System.Globalization;
using Moldau.Connect.Java;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Specifies where the time of a record comes from.</summary>
internal enum TimeExtractor
{
    Wallclock,
    Record,
    RecordField,
}

/// <summary>Gives a record its time, and its folder below that of its topic, as Confluent's partitioners do.</summary>
internal sealed class Partitioner
{
    public static readonly ConfigDef Config = new ConfigDef()
        .Define(
            "partitioner.class",
            ConfigType.Class,
            "DefaultPartitioner",
            "DefaultPartitioner, FieldPartitioner, TimeBasedPartitioner, DailyPartitioner or HourlyPartitioner, in any package."
        )
        .Define("partition.field.name", ConfigType.List, "", "The fields of FieldPartitioner.")
        .Define(
            "path.format",
            ConfigType.String,
            "",
            "The folders of TimeBasedPartitioner, as a pattern of Joda-Time such as 'day'=YYYY-MM-dd."
        )
        .Define("partition.duration.ms", ConfigType.Long, "-1", "The time that a folder of TimeBasedPartitioner covers.")
        .Define("timezone", ConfigType.String, "UTC", "The time zone of folders and of the schedule, such as Europe/Prague.")
        .Define(
            "locale",
            ConfigType.String,
            "",
            "The language of the names of months and days, which must be English if path.format has any."
        )
        .Choose("timestamp.extractor", "Wallclock", ["Wallclock", "Record", "RecordField"], "Where the time of a record comes from.")
        .Define(
            "timestamp.field",
            ConfigType.String,
            "timestamp",
            "The field for RecordField: milliseconds, a Timestamp, a date or timestamp of Debezium, or ISO 8601. Dots lead to nested fields."
        );

    // Hive escapes these in the names of partitions, and Spark reads them back.
    private static readonly SearchValues<char> Escaped = SearchValues.Create([
        .. Enumerable.Range(0, 0x20).Select(static unit => (char)unit),
        .. "\"#%'*/:=?\\\u007F{[]^",
    ]);

    private readonly string[] timeField;
    private readonly bool replacesNull;
    private readonly IReadOnlyList<string> fields = [];
    private readonly FolderPattern? pattern;
    private readonly long durationMs;
    private readonly TimeZoneInfo zone;
    private (long Start, string Folder) latest = (long.MinValue, "");

    /// <exception cref="ConfigException">The keys do not fit the partitioner.</exception>
    public Partitioner(ConnectConfig config)
    {
        Extractor = Settings.Choice<TimeExtractor>(config, "timestamp.extractor");
        timeField = config.GetString("timestamp.field").Split('.');
        replacesNull = config.GetBoolean("replace.null.with.default");
        zone = Settings.Zone(config, "timezone");
        string kind = config.GetString("partitioner.class").Split('.')[^1];
        (string format, durationMs) = PatternOf(kind, config);
        pattern = durationMs > 0 ? new(format, config.GetString("locale")) : null;
        if (kind == "FieldPartitioner")
        {
            fields = config.GetList("partition.field.name");
            Require(fields.Count > 0, "partition.field.name", kind);
        }
        List<string> unused = kind == "TimeBasedPartitioner" ? [] : ["path.format", "partition.duration.ms"];
        if (fields.Count == 0)
            unused.Add("partition.field.name");
        Warnings = [.. SinkChecks.WithoutEffect(config, $"with {kind}; see partitioner.class", [.. unused])];
    }

    public IReadOnlyList<ConfigProblem> Warnings { get; }

    public TimeExtractor Extractor { get; }

    public bool NeedsTime => pattern is not null;

    /// <summary>Gets whether the folder of a record depends on when it is written.</summary>
    public bool FollowsClock => NeedsTime && Extractor == TimeExtractor.Wallclock;

    /// <summary>Returns a text as one part of a path, whatever it contains.</summary>
    public static string Escape(string text)
    {
        if (text is "." or "..")
            return text.Replace(".", "%2E", StringComparison.Ordinal);
        if (!text.AsSpan().ContainsAny(Escaped))
            return text;
        return string.Concat(text.Select(static unit => Escaped.Contains(unit) ? $"%{(int)unit:X2}" : $"{unit}"));
    }

    /// <summary>Returns the milliseconds since 1970.</summary>
    /// <exception cref="DataException">The record has no time.</exception>
    /// <exception cref="MismatchException">Its schema has none.</exception>
    public long TimeOf(SinkRecord record, long clockMs) =>
        Extractor switch
        {
            TimeExtractor.Wallclock => clockMs,
            TimeExtractor.Record => record.TimestampMs ?? throw new DataException("the record has no timestamp"),
            _ => TimeInField(record),
        };

    /// <exception cref="DataException">The record lacks what the folder is named after.</exception>
    /// <exception cref="MismatchException">Its schema lacks it.</exception>
    public string FolderOf(SinkRecord record, long timeMs)
    {
        if (fields.Count > 0)
            return string.Join('/', fields.Select(name => $"{Escape(name)}={Escape(FolderValue(record, name))}"));
        long start = pattern is null ? record.Origin.Partition : StartOf(timeMs);
        if (start != latest.Start)
        {
            string? folder = pattern?.Format(new Instant(start).ToDateTimeOffset().DateTime);
            latest = (start, folder ?? string.Create(CultureInfo.InvariantCulture, $"partition={start}"));
        }
        return latest.Folder;
    }

    public bool SharesFolder(long oneMs, long otherMs) => pattern is null || StartOf(oneMs) == StartOf(otherMs);

    public long LocalMs(long timeMs) => timeMs + (long)zone.GetUtcOffset(new Instant(timeMs).ToDateTimeOffset()).TotalMilliseconds;

    private static (string Format, long DurationMs) PatternOf(string kind, ConnectConfig config)
    {
        switch (kind)
        {
            case "DefaultPartitioner" or "FieldPartitioner":
                return ("", 0);
            case "DailyPartitioner":
                return ("'year'=YYYY/'month'=MM/'day'=dd", 86_400_000);
            case "HourlyPartitioner":
                return ("'year'=YYYY/'month'=MM/'day'=dd/'hour'=HH", 3_600_000);
            case "TimeBasedPartitioner":
                (string Format, long DurationMs) given = (config.GetString("path.format"), config.GetLong("partition.duration.ms"));
                Require(given.Format.Length > 0, "path.format", kind);
                Require(given.DurationMs > 0, "partition.duration.ms", kind);
                return given;
            default:
                throw new ConfigException("partitioner.class", $"{kind} is not one of {Config.Find("partitioner.class")!.Documentation}");
        }
    }

    private static void Require(bool isSet, string key, string kind)
    {
        if (!isSet)
            throw new ConfigException(key, $"{kind} needs this key");
    }

    // A record with a schema has the same fields and types as all others with that schema.
    private static ConnectException WrongShape(SinkRecord record, string problem) =>
        record.ValueSchema is null ? new DataException(problem) : new MismatchException(record, problem);

    // Debezium's dates are days, and its timestamps are microseconds by default.
    private static long MsOf(long number, Schema? schema) =>
        schema is not null && TimeUnit.Of(schema) is { NeedsConversion: true } unit ? unit.ToMs(number) : number;

    private long StartOf(long timeMs) => JavaCalendar.Divide(LocalMs(timeMs), durationMs).Quotient * durationMs;

    private long TimeInField(SinkRecord record)
    {
        object? value = record.Value;
        Schema? schema = null;
        foreach (string name in timeField)
        {
            schema = (value as Struct)?.Schema.Field(name)?.Schema;
            value = value is null ? null : FieldOf(record, value, name, "timestamp.field");
        }
        return value switch
        {
            long number => MsOf(number, schema),
            int number => MsOf(number, schema),
            Instant instant => instant.UnixMs,
            string text
                when text is [_, _, _, _, '-', ..]
                    && DateTimeOffset.TryParse(
                        text,
                        CultureInfo.InvariantCulture,
                        DateTimeStyles.AssumeUniversal,
                        out DateTimeOffset time
                    ) => time.ToUnixTimeMilliseconds(),
            null or string => throw new DataException(Problem()),
            _ => throw WrongShape(record, Problem()),
        };

        string Problem() =>
            $"the field '{string.Join('.', timeField)}' is neither milliseconds since 1970, nor a Timestamp, nor a time in ISO 8601";
    }

    private string FolderValue(SinkRecord record, string name) =>
        FieldOf(record, record.Value, name, "partition.field.name") switch
        {
            // Hive's name for a partition without a value. Confluent writes "null" for a null, and readers refuse an empty value.
            "" => "__HIVE_DEFAULT_PARTITION__",
            var value and (null or string or bool or sbyte or short or int or long) => JavaText.Of(value),
            _ => throw WrongShape(record, $"the field '{name}' cannot name a folder, because it is no string, integer or boolean"),
        };

    private object? FieldOf(SinkRecord record, object? value, string name, string key) =>
        value switch
        {
            Struct content when content.Schema.Field(name) is { } field => replacesNull || !field.Schema.IsOptional
                ? content.Get(field)
                : content.Values[field.Index],
            IReadOnlyDictionary<object, object?> map => map.TryGetValue(name, out object? entry)
                ? entry
                : throw new DataException($"the value has no field '{name}'"),
            _ => throw WrongShape(record, $"the value has no field '{name}', which {key} names"),
        };
}
