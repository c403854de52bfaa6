using System.Buffers;
using System.Collections.Concurrent;
using Moldau.Client.Serialization;
using Moldau.Schemas;

namespace Moldau.Client.Schemas.Wire;

/// <summary>
/// Writes values after the id of their schema, as Confluent's serializers do, and reads them. Ids and schemas are fetched before the first
/// value that needs them. Thread-safe.
/// </summary>
internal abstract class RegistrySerde<T>(SchemaRegistryClient registry) : ISerde<T>
{
    private readonly ConcurrentDictionary<(SerializationContext, ParsedSchema), RegisteredSchema> written = new();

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

    public ValueTask PrepareAsync(ReadOnlyMemory<byte> data, SerializationContext context, CancellationToken cancellation) =>
        NeedsWriterSchema ? SchemaData.FetchSchemaAsync(registry, data, cancellation) : ValueTask.CompletedTask;

    public T Deserialize(ReadOnlyMemory<byte> data, SerializationContext context)
    {
        SchemaData split = SchemaData.Of(data);
        return Read(NeedsWriterSchema ? split.SchemaIn(registry) : null, split.AfterId, split.Data, context);
    }

    /// <summary>Gets the registry of the schemas.</summary>
    public SchemaRegistryClient Registry => registry;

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

    /// <summary>Returns the references to the schemas that a schema uses. Registers them, or looks them up, as the options say.</summary>
    protected virtual Task<IReadOnlyList<SchemaReference>> FindReferencesAsync(CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<SchemaReference>>([]);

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
        SchemaRegistryOptions options = registry.Options;
        string subject = options.Naming.SubjectOf(context, Names.Count > 0 ? Names[0] : schema.Name);
        RegisteredSchema found;
        if (options.UseLatestVersion)
            found = await registry.GetLatestAsync(subject, cancellation);
        else
        {
            IReadOnlyList<SchemaReference> references = await FindReferencesAsync(cancellation);
            int id = options.AutoRegister
                ? await registry.RegisterAsync(subject, schema, references, cancellation)
                : await registry.FindIdAsync(subject, schema, references, cancellation);
            found = NeedsStoredSchema ? await registry.GetAsync(id, cancellation) : new RegisteredSchema(id, schema, references);
        }

        if (written.Count >= Limits.CachedSchemas)
            written.Clear();
        // Without the headers, which belong to a record.
        written[(new SerializationContext(context.Topic, context.Part), schema)] = found;
    }
}
