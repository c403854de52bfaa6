using Moldau.Connect.Configuration;
using Moldau.Connect.Data;
using Moldau.Connect.Java;
using Moldau.Connect.Sinks;

namespace Moldau.Connect.Transforms;

/// <summary>Adds fields with a record's topic, partition, offset or timestamp, or with a fixed text.</summary>
internal sealed class InsertField
{
    private const string Suffix = " The field is optional, unless its name ends in '!'.";

    public static readonly ConfigDef Config = Transforming
        .KeysWithDefaults()
        .Define("topic.field", ConfigType.String, null, "The field for the topic." + Suffix)
        .Define("partition.field", ConfigType.String, null, "The field for the partition." + Suffix)
        .Define("offset.field", ConfigType.String, null, "The field for the offset, which only sinks have." + Suffix)
        .Define("timestamp.field", ConfigType.String, null, "The field for the timestamp." + Suffix)
        .Define("static.field", ConfigType.String, null, "The field for static.value." + Suffix)
        .Define("static.value", ConfigType.String, null, "The text of static.field.");

    private readonly List<(string Name, Schema Schema, Func<ConnectRecord, object?> ValueOf)> inserted = [];
    private readonly Func<Struct, Field, object?> read;
    private readonly SchemaCache<Schema> schemas;

    public InsertField(ConnectConfig config)
    {
        read = config.FieldReader();
        string? text = config.IsSet("static.field") ? config.GetString("static.value") : null;
        Add("topic.field", Schema.String, static record => record.Topic);
        Add("partition.field", Schema.Int32, static record => record.Partition);
        Add("offset.field", Schema.Int64, static record =>
            (record as SinkRecord ?? throw new DataException("offset.field needs a sink")).Offset
        );
        Add("timestamp.field", Schema.Timestamp, static record => record.TimestampMs is { } ms ? new Instant(ms) : null);
        Add("static.field", Schema.String, _ => text);
        if (inserted.Count == 0)
            throw new ConfigException("static.field", "set this key, or topic.field, partition.field, offset.field or timestamp.field");
        schemas = new(schema =>
            Schema
                .Struct([
                    .. schema.Fields.Select(static field => (field.Name, field.Schema)),
                    .. inserted.Select(static field => (field.Name, field.Schema)),
                ])
                .NamedLike(schema)
        );

        void Add(string key, Schema schema, Func<ConnectRecord, object?> valueOf)
        {
            if (config.GetStringOrNull(key) is { } name)
                inserted.Add((name is [.., '!' or '?'] ? name[..^1] : name, name.EndsWith('!') ? schema : schema.Optional(), valueOf));
        }
    }

    public SchemaAndValue Change(SchemaAndValue data, ConnectRecord record)
    {
        if (data.Value is null)
            return data;
        if (data.Schema is null)
            return new(null, JavaMap.Copy(Transforming.AsMap(data.Value), copy => AddTo(copy, record)));
        Struct content = Transforming.AsStruct(data.Value);
        Schema schema = schemas.Get(content.Schema);
        IReadOnlyList<Field> own = content.Schema.Fields;
        return new(
            schema,
            Transforming.Fill(schema, field =>
                field.Index < own.Count ? read(content, own[field.Index]) : inserted[field.Index - own.Count].ValueOf(record)
            )
        );
    }

    private void AddTo(OrderedDictionary<object, object?> map, ConnectRecord record)
    {
        foreach ((string name, _, Func<ConnectRecord, object?> valueOf) in inserted)
        {
            if (valueOf(record) is { } value)
                map[name] = value is Instant instant ? instant.UnixMs : value;
        }
    }
}
