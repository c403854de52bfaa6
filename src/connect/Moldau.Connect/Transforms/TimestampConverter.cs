using Moldau.Connect.Configuration;
using Moldau.Connect.Data;
using Moldau.Connect.Java;

namespace Moldau.Connect.Transforms;

/// <summary>Converts a time between text, a number since 1970, and the logical types Date, Time and Timestamp.</summary>
internal sealed class TimestampConverter
{
    public static readonly ConfigDef Config = Transforming
        .KeysWithDefaults()
        .Define("field", ConfigType.String, "", "The field with the time, or nothing if the whole key or value is one.")
        .Define(
            new("target.type", ConfigType.String, "The new representation.")
            {
                IsRequired = true,
                Choices = ["string", "unix", "Date", "Time", "Timestamp"],
            }
        )
        .Define(
            "format",
            ConfigType.String,
            "",
            "The pattern of Java's SimpleDateFormat with which text is read and written, in UTC.",
            JavaDatePattern.Check
        )
        .Choose(
            "unix.precision",
            "milliseconds",
            ["seconds", "milliseconds", "microseconds", "nanoseconds"],
            "The unit of a number since 1970."
        );

    private const long NsPerMs = 1_000_000;

    private readonly string name;
    private readonly Schema target;
    private readonly JavaDatePattern? format;
    private readonly long unitNs;
    private readonly Func<Struct, Field, object?> read;
    private readonly SchemaCache<Schema> schemas;

    public TimestampConverter(ConnectConfig config)
    {
        name = config.GetString("field");
        read = config.FieldReader();
        schemas = new(ConvertSchema);
        format = config.GetString("format") is { Length: > 0 } pattern ? new(pattern) : null;
        target = config.GetString("target.type") switch
        {
            "string" => format is null ? throw new ConfigException("format", "is needed for target.type=string") : Schema.String,
            "unix" => Schema.Int64,
            "Date" => Schema.Date,
            "Time" => Schema.Time,
            _ => Schema.Timestamp,
        };
        unitNs = config.GetString("unix.precision") switch
        {
            "seconds" => 1000 * NsPerMs,
            "milliseconds" => NsPerMs,
            "microseconds" => 1000,
            _ => 1,
        };
    }

    public SchemaAndValue Change(SchemaAndValue data, ConnectRecord _)
    {
        Schema? schema = data.Schema is null ? null : schemas.Get(data.Schema);
        if (name.Length == 0)
            return new(schema, Convert(data.Value, data.Schema));
        if (data.Value is null)
            return new(schema, null);
        return schema is null
            ? new(null, JavaMap.Copy(Transforming.AsMap(data.Value), copy => copy[name] = Convert(copy.GetValueOrDefault(name))))
            : new(schema, ConvertField(Transforming.AsStruct(data.Value), schema));
    }

    private Schema ConvertSchema(Schema schema)
    {
        if (name.Length == 0)
            return Retype(schema);
        Schema converted = Schema.Struct(
            schema.Fields.Select(field => (field.Name, field.Name == name ? Retype(field.Schema) : field.Schema))
        );
        return converted.NamedLike(schema) with
        {
            IsOptional = schema.IsOptional,
            DefaultValue = schema.DefaultValue is Struct content ? ConvertField(content, converted) : null,
        };
    }

    private Schema Retype(Schema source) => target with { IsOptional = source.IsOptional };

    private object? Convert(object? value, Schema? source) =>
        source is null or { Type: DataType.String or DataType.Int64 } or { Logical: LogicalType.Date or LogicalType.Time }
            ? Convert(value)
            : throw new DataException($"a time must be a string, an int64, or a Date, Time or Timestamp, but its schema is {source}")
            {
                BlamesSchema = true,
            };

    private Struct ConvertField(Struct content, Schema schema) =>
        Transforming.Fill(schema, field =>
            read(content, content.Schema.Fields[field.Index]) is var value && field.Name == name
                ? Convert(value, content.Schema.Fields[field.Index].Schema)
                : value
        );

    private object? Convert(object? value)
    {
        if (value is null)
            return null;
        Instant time = ToInstant(value);
        long msOfDay = JavaCalendar.Divide(time.UnixMs, Instant.MsPerDay).Remainder;
        return target.Logical switch
        {
            LogicalType.Date => new Instant(time.UnixMs - msOfDay),
            LogicalType.Time => new Instant(msOfDay),
            LogicalType.Timestamp => time,
            _ => target.Type == DataType.String ? format!.Format(time) : Rescale(time.UnixMs, NsPerMs, unitNs),
        };
    }

    private Instant ToInstant(object value) =>
        value switch
        {
            Instant time => time,
            long number => new(Rescale(number, unitNs, NsPerMs)),
            string text => JavaDateReader.Read(format ?? throw new DataException("the time is text: set the transformation's format"), text)
                ?? throw new DataException($"the time '{text[..Math.Min(text.Length, 64)]}' does not follow the format {format.Text}"),
            _ => throw new DataException(
                $"a time must be a string, an int64, or a Date, Time or Timestamp, but is {Transforming.Describe(value)}"
            ),
        };

    private static long Rescale(long number, long fromNs, long toNs) => long.CreateSaturating((Int128)number * fromNs / toNs);
}
