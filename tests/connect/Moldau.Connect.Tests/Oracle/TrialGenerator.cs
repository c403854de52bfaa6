using System.Globalization;
using System.Text;
using Moldau.Connect.Data;
using Moldau.Connect.Java;

namespace Moldau.Connect.Tests.Oracle;

/// <summary>Generates a <see cref="Trial"/> from a seed.</summary>
internal sealed class TrialGenerator(int seed)
{
    private const string Package = "org.apache.kafka.connect.";

    private static readonly string[] Patterns =
    [
        "yyyy-MM-dd'T'HH:mm:ss.SSSX",
        "yyyy-MM-dd HH:mm:ss.SSSSSS",
        "YYYY-MM-dd",
        "YYYY-'W'ww-u",
        "yyyyMMddHHmmss",
        "EEE, d MMM yyyy HH:mm:ss Z",
        "EEEE MMMM dd yyyy G hh:mm a z",
        "yyyy.DDD 'o''clock' kkXXX",
        "M/d/y K:m:s a",
    ];

    private static readonly string[] TimeTexts =
    [
        "2024-02-30T25:61:00.5+02",
        "2024-02-03 04:05:06.123456",
        "2024-12-30",
        "2021-W01-7",
        "20240203040506",
        "Sat, 3 february 2024 04:05:06 GMT+01:30",
        "2024-02-03T04:05:06.000Z and more",
        "yesterday",
        "2/3/24 11:5:6 pm",
        "1582-10-10 00:00:00.0",
        "2024.366 24 o'clock -03:30",
    ];

    private static readonly string[] Headers =
    [
        "",
        " ",
        "text",
        "null",
        "true",
        "007",
        "-129",
        "+5",
        "1.0",
        "1.25",
        "1e2",
        "40000",
        "3000000000",
        "1e40",
        "1e400",
        "123456789012345678901234",
        "2024-02-03",
        "04:05:06.789Z",
        "2024-02-03T04:05:06.789Z",
        "[1, 300]",
        "[1,2.5]",
        "[\"a\",1]",
        "[]",
        "{\"a\":1,\"b\":70000}",
        "{\"a\":[true],\"b\":\"2024-02-03\"}",
        "[1,",
        "{a:1}",
        "\"quoted\"",
        "00-4bf92f3577b34da6a3ce929d0e0e4736-01",
        "Grüße",
        "true story",
    ];

    private static readonly (string Regex, string Replacement)[] Routes =
    [
        (@"(.*)\.(.*)\.(.*)", "$3"),
        (@"(?<db>\w+)\.(\p{Lower}+)\..*+", "${db}_$2_$1"),
        (@"\Qdb.\E(.*?)", "x$1"),
        (@"(?i)DB\.([a-z&&[^u]]*)(.*)", "$2$10\\$"),
        (".*", "all-$0"),
        (@"([^.]+)\.(?:\d+|public)\.(.{1,6})", "$2"),
        ("db", "never"),
    ];

    private readonly GeneratedData data = new(new Random(seed));

    public static Dictionary<string, string> Json(params string[] settings) => Plugin("json.JsonConverter", settings);

    public Trial Create()
    {
        Trial trial = (seed % 10) switch
        {
            0 => Converting(
                data.Any(depth: 0),
                Json($"decimal.format={data.Pick("BASE64", "numeric")}", $"replace.null.with.default={Flag()}")
            ),
            1 => Converting(data.Struct(depth: 0), Avro()),
            2 => Converting(data.Any(depth: 0, hasBytes: false), Plugin("storage.StringConverter")),
            3 => Timing(),
            _ => Transforming(),
        };
        return trial with
        {
            Header = Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(data.Pick(Headers))),
            TimestampMs = Math.Abs(data.Time()),
        };
    }

    private Dictionary<string, string> Avro() =>
        new() { ["type"] = "AvroConverter", ["connect.meta.data"] = data.OneIn(5) ? "false" : "true" };

    private Trial Converting(Schema schema, Dictionary<string, string> writer)
    {
        Dictionary<string, string> reader = Json("replace.null.with.default=false");
        return new(reader, Trial.Write(reader, schema, data.ValueOf(schema)), null, "db.public.orders", 0, [], writer);
    }

    private Trial Timing()
    {
        string pattern = data.Pick(Patterns);
        Schema schema = data.Pick(Schema.String, Schema.String, Schema.Int64, Schema.Date, Schema.Time, Schema.Timestamp);
        int sample = Array.IndexOf(TimeTexts, data.Pick(TimeTexts));
        object? value =
            schema != Schema.String ? data.ValueOf(schema)
            : data.OneIn(2) ? TimeTexts[sample]
            : new JavaDatePattern(pattern).Format(new(data.Time()));
        Dictionary<string, string> convert = Plugin(
            "transforms.TimestampConverter$Value",
            $"format={pattern}",
            $"target.type={data.Pick("string", "string", "unix", "Date", "Time", "Timestamp")}",
            $"unix.precision={(schema == Schema.Int64 ? data.Pick("microseconds", "nanoseconds") : data.Pick("seconds", "milliseconds", "nanoseconds"))}"
        );
        Dictionary<string, string> route = Plugin(
            "transforms.TimestampRouter",
            $"timestamp.format={data.Pick([.. Patterns, "yy LLL W F zzzz"])}"
        );
        return new(Json(), Trial.Write(Json(), schema, value), null, "events", 0, [convert, route], Json());
    }

    private Trial Transforming()
    {
        Schema schema = data.Struct(depth: 0) with { IsOptional = data.OneIn(8) };
        string hasSchemas = $"schemas.enable={Flag()}";
        Trial trial = Converting(schema, Json(hasSchemas));
        Dictionary<string, string> reader = Json(hasSchemas, "replace.null.with.default=false");
        return trial with
        {
            Reader = reader,
            Value = Trial.Write(reader, schema, data.ValueOf(schema)),
            Transforms = [.. Enumerable.Range(0, data.Pick(1, 1, 2)).Select(_ => Transformation(schema))],
        };
    }

    private Dictionary<string, string> Transformation(Schema schema)
    {
        (string part, string nulls) = (data.Pick("$Key", "$Value"), $"replace.null.with.default={Flag()}");
        (string regex, string replacement) = data.Pick(Routes);
        string[] settings = data.Pick<string[]>(
            ["Cast" + part, $"spec={Name()}:{CastType()},{Name()}:{CastType()}", nulls],
            ["Cast" + part, $"spec={Name()}:{CastType()}", nulls],
            ["ExtractField" + part, $"field={Name()}", nulls],
            ["ExtractField" + part, $"field=`{Name()}`.{data.Pick(GeneratedData.FieldNames)}", "field.syntax.version=v2"],
            ["Flatten" + part, $"delimiter={data.Pick(".", "__")}"],
            ["HoistField" + part, "field=line"],
            ["InsertField" + part, "topic.field=t", "partition.field=p!", "offset.field=o?", "timestamp.field=when", nulls],
            ["InsertField" + part, "static.field=source", "static.value=shop", nulls],
            ["MaskField" + part, $"fields={Name()},{Name()}", nulls],
            ["MaskField" + part, $"fields={Name()}", $"replacement={data.Pick("***", "300.75")}"],
            ["ReplaceField" + part, $"{data.Pick("exclude", "include")}={Name()},{Name()}", $"renames={Name()}:renamed", nulls],
            ["SetSchemaMetadata" + part, data.Pick("schema.name=com.acme.Other", "schema.version=9"), nulls],
            ["TimestampConverter" + part, $"field={Name()}", "target.type=Timestamp", nulls],
            ["HeaderFrom" + part, $"fields={Name()},{Name()}", "headers=first,second", $"operation={data.Pick("move", "copy")}", nulls],
            ["InsertHeader", "header=added", $"value.literal={data.Pick(Headers)}"],
            ["DropHeaders", "headers=given,first"],
            ["ValueToKey", $"fields={string.Join(',', new[] { Name(), Name(), Name() }.Distinct())}", nulls],
            ["RegexRouter", $"regex={regex}", $"replacement={replacement}"]
        );
        return Plugin("transforms." + settings[0], settings[1..]);

        string Name() => schema.Fields.Count == 0 || data.OneIn(20) ? "absent" : data.Pick([.. schema.Fields]).Name;
    }

    private string CastType() => data.Pick("int8", "int16", "int32", "int64", "float32", "float64", "boolean", "string", "STRING");

    private string Flag() => data.OneIn(2).ToString(CultureInfo.InvariantCulture);

    private static Dictionary<string, string> Plugin(string type, params string[] settings) =>
        settings
            .Select(static setting => setting.Split('=', 2))
            .Append(["type", Package + type])
            .ToDictionary(static pair => pair[0], static pair => pair[1]);
}
