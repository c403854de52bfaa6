namespace Moldau.Connect.Postgres;

/// <summary>Turns a logical message with a JSON object into an insert of that object, so that it can serve as a row of an outbox.</summary>
internal sealed class MessageContentDecoder(ConnectConfig config)
{
    private readonly JsonExpansion json = new(config.GetBoolean("fields.null.include"), keepsEmptyArrays: false, NameMode.None);

    private readonly SchemaCache<Schema> envelopes = new(static content =>
        Schema.Struct([
            .. EventSchemas.Message(Schema.Bytes).Fields.SkipLast(1).Select(static field => (field.Name, field.Schema)),
            ("after", content),
        ]) with
        {
            Name = EventSchemas.MessageName + EventSchemas.EnvelopeSuffix,
        }
    );

    public static ConfigDef Keys { get; } =
        new ConfigDef().Define("fields.null.include", ConfigType.Boolean, "false", "Whether members that are null become fields.");

    public ConnectRecord Apply(ConnectRecord record)
    {
        if (record is not { ValueSchema.Name: EventSchemas.MessageName, Value: Struct value })
            return record;
        if ((value.Get("message") as Struct)?.Get("content") is not byte[] content)
            throw new DataException("the content of a logical message must be bytes. Set binary.handling.mode=bytes");
        Struct row = json.Expand(name: null, content);
        Struct envelope = new(envelopes.Get(row.Schema), ["c", value.Get("ts_ms"), value.Get("source"), value.Get("transaction"), row]);
        return record with { KeySchema = null, Key = null, ValueSchema = envelope.Schema, Value = envelope };
    }
}
