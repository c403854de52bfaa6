using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Moldau.Client.Serialization;
using Moldau.Schemas;

namespace Moldau.Client.Schemas.Wire;

/// <summary>
/// Writes values after the id of their schema, as Confluent's serializers do, and reads them. Ids and schemas are fetched before the first
/// value that needs them. Thread-safe.
/// </summary>
internal abstract class RegistrySerde<T>(SchemaRegistryClient registry) : ISerde<T>, IDraftWriter<T>, IDraftSource
{
    private readonly ConcurrentDictionary<(SerializationContext, ParsedSchema), RegisteredSchema> written = new();
    private readonly ConditionalWeakTable<ParsedSchema, byte[]> draftHeads = [];

    public ValueTask PrepareAsync(T value, SerializationContext context, CancellationToken cancellation)
    {
        ParsedSchema schema = SchemaOf(value);
        return written.ContainsKey((context, schema))
            ? ValueTask.CompletedTask
            : new ValueTask(PrepareAsync(schema, context, cancellation));
    }

    public void Serialize(T value, IBufferWriter<byte> target, SerializationContext context)
    {
        if (!written.TryGetValue((context, SchemaOf(value)), out RegisteredSchema? schema))
            throw new InvalidOperationException("the schema is unknown: call PrepareAsync before Serialize");
        new SchemaIdentifier(schema.Id, default).Write(target.GetSpan(SchemaIdentifier.PrefixBytes));
        target.Advance(SchemaIdentifier.PrefixBytes);
        Write(value, schema.Schema, target);
    }

    public bool TryWriteDraft(T value, IBufferWriter<byte> target, SerializationContext context)
    {
        ParsedSchema schema = SchemaOf(value);
        target.Write(draftHeads.GetValue(schema, own => SchemaDrafts.HeadOf(FileOf(own))));
        Write(value, schema, target);
        return true;
    }

    public ValueTask PrepareAsync(ReadOnlyMemory<byte> data, SerializationContext context, CancellationToken cancellation) =>
        SchemaData.PrepareAsync(registry, data, NeedsWriterSchema, cancellation);

    public T Deserialize(ReadOnlyMemory<byte> data, SerializationContext context)
    {
        SchemaData split = SchemaData.Of(data);
        return Read(NeedsWriterSchema ? split.SchemaIn(registry) : null, split.AfterId, split.Data, context);
    }

    /// <summary>Gets the registry of the schemas.</summary>
    public SchemaRegistryClient Registry => registry;

    public IDraftCompleter Completer => registry.Drafts;

    /// <summary>Gets the language of the schemas.</summary>
    public abstract SchemaType Language { get; }

    /// <summary>Gets the full name of the type in its schema, then its aliases; none if it has no name, or values have any schema.</summary>
    public abstract IReadOnlyList<string> Names { get; }

    /// <summary>Gets whether values can only be read with the schema with which they were written.</summary>
    protected abstract bool NeedsWriterSchema { get; }

    /// <summary>Gets whether values are written by the form in which the registry has stored their schema.</summary>
    protected virtual bool NeedsStoredSchema => false;

    /// <summary>Returns the schema of a value. The same schema is the same object.</summary>
    protected abstract ParsedSchema SchemaOf(T value);

    /// <summary>Returns the text of a schema of <see cref="SchemaOf"/>, with those that it uses.</summary>
    protected virtual SchemaFile FileOf(ParsedSchema schema) => new(Language, Names.Count > 0 ? Names[0] : schema.Name, schema.Text, []);

    /// <summary>Writes a value with a schema: its own one, or the latest version of the subject.</summary>
    protected abstract void Write(T value, ParsedSchema schema, IBufferWriter<byte> target);

    /// <summary>Reads a value.</summary>
    /// <param name="schema">The schema with which it was written; null if it is not needed.</param>
    /// <param name="afterId">What follows the id. It is the data, unless the id is in a header.</param>
    /// <param name="data">The data.</param>
    /// <param name="context">Where the value comes from.</param>
    protected abstract T Read(
        RegisteredSchema? schema,
        ReadOnlyMemory<byte> afterId,
        ReadOnlyMemory<byte> data,
        SerializationContext context
    );

    private async Task PrepareAsync(ParsedSchema schema, SerializationContext context, CancellationToken cancellation)
    {
        RegisteredSchema found = await FileOf(schema).ResolveAsync(registry, schema, context, NeedsStoredSchema, cancellation);
        if (written.Count >= Limits.CachedSchemas)
            written.Clear();
        // Without the headers, which belong to a record.
        written[(new SerializationContext(context.Topic, context.Part), schema)] = found;
    }
}
