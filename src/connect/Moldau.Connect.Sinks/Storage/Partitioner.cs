using System.Buffers;
using System.Globalization;
using Moldau.Connect.Java;

namespace Moldau.Connect.Sinks.Storage;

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
            "The field for RecordField: milliseconds, a Timestamp or ISO 8601. Dots lead to nested fields."
        );

    // Hive escapes these in the names of partitions, and Spark reads them back.
    private static readonly SearchValues<char> Escaped = SearchValues.Create([
        .. Enumerable.Range(0, 0x20).Select(static unit => (char)unit),
        .. "\"#%'*/:=?\\\u007F{[]^",
    ]);

    private readonly TimeProvider clock;
    private readonly string extractor;
    private readonly string[] timeField;
    private readonly IReadOnlyList<string> fields = [];
    private readonly FolderPattern? pattern;
    private readonly long durationMs;
    private (long Start, string Folder) latest = (long.MinValue, "");

    /// <exception cref="ConfigException">The keys do not fit the partitioner.</exception>
    public Partitioner(ConnectConfig config, TimeProvider clock)
    {
        (this.clock, extractor, timeField) = (
            clock,
            config.GetString("timestamp.extractor"),
            config.GetString("timestamp.field").Split('.')
        );
        Zone = TimeZoneInfo.TryFindSystemTimeZoneById(config.GetString("timezone"), out TimeZoneInfo? zone)
            ? zone
            : throw new ConfigException(
                "timezone",
                $"'{config.GetString("timezone")}' is no time zone of this machine; it needs the package tzdata"
            );
        string kind = config.GetString("partitioner.class").Split('.')[^1];
        (string format, durationMs) = kind switch
        {
            "DefaultPartitioner" or "FieldPartitioner" => ("", 0),
            "DailyPartitioner" => ("'year'=YYYY/'month'=MM/'day'=dd", 86_400_000),
            "HourlyPartitioner" => ("'year'=YYYY/'month'=MM/'day'=dd/'hour'=HH", 3_600_000),
            "TimeBasedPartitioner" => (
                Needed("path.format", config.GetString("path.format") is not "").GetString("path.format"),
                Needed("partition.duration.ms", config.GetLong("partition.duration.ms") > 0).GetLong("partition.duration.ms")
            ),
            _ => throw new ConfigException("partitioner.class", $"{kind} is not one of {Config.Find("partitioner.class")!.Documentation}"),
        };
        pattern = durationMs > 0 ? new(format, config.GetString("locale")) : null;
        if (kind == "FieldPartitioner")
            fields = Needed("partition.field.name", config.GetList("partition.field.name").Count > 0).GetList("partition.field.name");
        string[] unused =
        [
            .. kind == "TimeBasedPartitioner" ? [] : (string[])["path.format", "partition.duration.ms"],
            .. fields.Count > 0 ? [] : (string[])["partition.field.name"],
        ];
        Warnings = [.. SinkChecks.WithoutEffect(config, $"with {kind}; see partitioner.class", unused)];

        ConnectConfig Needed(string key, bool isSet) => isSet ? config : throw new ConfigException(key, $"{kind} needs this key");
    }

    public IReadOnlyList<ConfigProblem> Warnings { get; }

    public TimeZoneInfo Zone { get; }

    public bool UsesClock => extractor == "Wallclock";

    public bool NeedsTime => pattern is not null;

    /// <summary>Returns a text as one part of a path, whatever it contains.</summary>
    public static string Escape(string text) =>
        text is "." or ".." ? text.Replace(".", "%2E", StringComparison.Ordinal)
        : text.AsSpan().ContainsAny(Escaped)
            ? string.Concat(text.Select(static unit => Escaped.Contains(unit) ? $"%{(int)unit:X2}" : $"{unit}"))
        : text;

    /// <summary>Returns the milliseconds since 1970.</summary>
    /// <exception cref="DataException">The record has no time.</exception>
    public long TimeOf(SinkRecord record) =>
        extractor switch
        {
            "Wallclock" => clock.GetUtcNow().ToUnixTimeMilliseconds(),
            "Record" => record.TimestampMs ?? throw new DataException("the record has no timestamp"),
            _ => timeField.Aggregate(record.Value, FieldOf) switch
            {
                long ms => ms,
                int ms => ms,
                Instant instant => instant.UnixMs,
                string text
                    when DateTimeOffset.TryParse(
                        text,
                        CultureInfo.InvariantCulture,
                        DateTimeStyles.AssumeUniversal,
                        out DateTimeOffset time
                    ) && text is [_, _, _, _, '-', ..] => time.ToUnixTimeMilliseconds(),
                _ => throw new DataException(
                    $"the field '{string.Join('.', timeField)}' is neither milliseconds since 1970, nor a Timestamp, nor a time in ISO 8601"
                ),
            },
        };

    /// <exception cref="DataException">The record lacks what the folder is named after.</exception>
    public string FolderOf(SinkRecord record, long timeMs)
    {
        if (fields.Count > 0)
            return string.Join('/', fields.Select(name => $"{Escape(name)}={Escape(FolderValue(record, name))}"));
        long start = pattern is null ? record.Origin.Partition : JavaCalendar.Divide(LocalMs(timeMs), durationMs).Quotient * durationMs;
        if (start != latest.Start)
            latest = (
                start,
                pattern?.Format(new Instant(start).ToDateTimeOffset().DateTime)
                    ?? string.Create(CultureInfo.InvariantCulture, $"partition={start}")
            );
        return latest.Folder;
    }

    public long LocalMs(long timeMs) => timeMs + (long)Zone.GetUtcOffset(new Instant(timeMs).ToDateTimeOffset()).TotalMilliseconds;

    private static string FolderValue(SinkRecord record, string name) =>
        FieldOf(record.Value, name) switch
        {
            // Hive's name for a partition without a value. Confluent writes "null" for a null, and readers refuse an empty value.
            "" => "__HIVE_DEFAULT_PARTITION__",
            var value and (null or string or bool or sbyte or short or int or long) => JavaText.Of(value),
            _ => throw new DataException($"the field '{name}' cannot name a folder, because it is no string, integer or boolean"),
        };

    private static object? FieldOf(object? value, string name) =>
        value switch
        {
            Struct content => content.Get(name),
            IReadOnlyDictionary<object, object?> map when map.TryGetValue(name, out object? entry) => entry,
            _ => throw new DataException($"the value has no field '{name}'"),
        };
}
