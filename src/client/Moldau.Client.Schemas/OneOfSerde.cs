using System.Buffers;
using Moldau.Client.Schemas.Wire;
using Moldau.Client.Serialization;
using Moldau.Schemas;
using Moldau.Schemas.Avro;
using Moldau.Schemas.Protobuf;

namespace Moldau.Client.Schemas;

/// <summary>
/// Writes and reads several types in one topic. A value is written by the serializer of its type, and read by the one whose schema has the
/// name of the writer's: that of the record in Avro, of the message in Protobuf, the title in JSON Schema. Immutable.
/// </summary>
/// <example><code>
/// ISerde&lt;IEvent&gt; events = registry.OneOf&lt;IEvent&gt;().With(registry.Json(ShopJson.Default.Ordered)).With(registry.Protobuf&lt;Paid&gt;());
/// </code></example>
/// <typeparam name="T">What the types have in common: a base class, an interface or <see cref="object"/>.</typeparam>
public sealed class OneOfSerde<T> : ISerde<T>, IDraftWriter<T>, IDraftSource
{
    private static readonly AvroDecoder BranchIndex = new(AvroSchema.Parse("\"int\""));

    private readonly SchemaRegistryClient registry;
    private readonly Choice[] choices;

    internal OneOfSerde(SchemaRegistryClient registry)
        : this(registry, []) { }

    private OneOfSerde(SchemaRegistryClient registry, Choice[] choices)
    {
        this.registry = registry;
        this.choices = choices;
    }

    /// <summary>
    /// Returns a serializer with a further type. One without a name, such as that of <see cref="SchemaSerdes.Avro(SchemaRegistryClient)"/>,
    /// reads all schemas of its language that no other one has.
    /// </summary>
    /// <param name="serde">A serializer of the same registry.</param>
    /// <exception cref="ArgumentException">The serializer is not one of this registry, or another one has the same name.</exception>
    public OneOfSerde<T> With<TChoice>(ISerde<TChoice> serde)
        where TChoice : T
    {
        if (serde is not RegistrySerde<TChoice> known || known.Registry != registry)
            throw new ArgumentException("the serializer has to be one that the same SchemaRegistryClient has created", nameof(serde));
        var added = new Choice<TChoice>(known);
        if (Array.Find(choices, other => other.Language == added.Language && other.Name == added.Name) is { } same)
            throw new ArgumentException(
                $"the schemas of {same.Type} and {added.Type} have the same name, '{added.Name}', so that readers cannot tell them apart",
                nameof(serde)
            );
        return new OneOfSerde<T>(registry, [.. choices, added]);
    }

    /// <inheritdoc/>
    public ValueTask PrepareAsync(T value, SerializationContext context, CancellationToken cancellation) =>
        FindWriter(value)?.PrepareAsync(value, context, cancellation) ?? default;

    /// <inheritdoc/>
    public void Serialize(T value, IBufferWriter<byte> target, SerializationContext context) =>
        (FindWriter(value) ?? throw new NotSupportedException(Missing($"{value?.GetType()}"))).Serialize(value, target, context);

    /// <inheritdoc/>
    public ValueTask PrepareAsync(ReadOnlyMemory<byte> data, SerializationContext context, CancellationToken cancellation) =>
        SchemaData.PrepareAsync(registry, data, needsSchema: true, cancellation);

    /// <inheritdoc/>
    public T Deserialize(ReadOnlyMemory<byte> data, SerializationContext context)
    {
        SchemaData split = SchemaData.Of(data);
        ParsedSchema writer = split.SchemaIn(registry).Schema;
        string? name = NameOf(writer, split);
        Choice reader = FindReader(writer.Type, name) ?? throw new FormatException(Missing($"the {writer.Type} type '{name}'"));
        return reader.Deserialize(data, context);
    }

    IDraftCompleter IDraftSource.Completer => registry.Drafts;

    bool IDraftWriter<T>.TryWriteDraft(T value, IBufferWriter<byte> target, SerializationContext context) =>
        FindWriter(value)?.TryWriteDraft(value, target, context) ?? false;

    private static string? NameOf(ParsedSchema writer, in SchemaData data)
    {
        ReadOnlySpan<byte> afterId = data.AfterId.Span;
        return writer switch
        {
            ParsedProtoSchema file => file.FindMessage(ProtoDecoder.ReadIndexes(ref afterId)),
            // The subject of a topic can be a union of its types.
            ParsedAvroSchema { Schema: AvroUnionSchema union } => union
                .Branches.ElementAtOrDefault((int)BranchIndex.Decode(data.Data.Span)!)
                ?.FullName,
            _ => writer.Name,
        };
    }

    private Choice? FindWriter(T value)
    {
        Choice? inherited = null;
        foreach (Choice choice in choices)
        {
            if (choice.Type == value?.GetType())
                return choice;
            if (inherited is null && choice.Type.IsInstanceOfType(value))
                inherited = choice;
        }

        return inherited;
    }

    private Choice? FindReader(SchemaType language, string? name)
    {
        Choice? unnamed = null;
        foreach (Choice choice in choices)
        {
            if (choice.Language != language)
                continue;
            if (choice.Names.Contains(name))
                return choice;
            if (choice.Name is null)
                unnamed = choice;
        }

        return unnamed;
    }

    private string Missing(string what) =>
        $"there is no serializer for {what}, only for [{string.Join(", ", choices.Select(static choice => choice.Name ?? choice.Type.Name))}]: add one with OneOfSerde.With";

    private abstract class Choice(Type type, SchemaType language, IReadOnlyList<string> names)
    {
        public Type Type => type;

        public SchemaType Language => language;

        public IReadOnlyList<string> Names => names;

        public string? Name => names.Count > 0 ? names[0] : null;

        public abstract ValueTask PrepareAsync(T value, SerializationContext context, CancellationToken cancellation);

        public abstract void Serialize(T value, IBufferWriter<byte> target, SerializationContext context);

        public abstract bool TryWriteDraft(T value, IBufferWriter<byte> target, SerializationContext context);

        public abstract T Deserialize(ReadOnlyMemory<byte> data, SerializationContext context);
    }

    private sealed class Choice<TChoice>(RegistrySerde<TChoice> serde) : Choice(typeof(TChoice), serde.Language, serde.Names)
        where TChoice : T
    {
        public override ValueTask PrepareAsync(T value, SerializationContext context, CancellationToken cancellation) =>
            serde.PrepareAsync((TChoice)value!, context, cancellation);

        public override void Serialize(T value, IBufferWriter<byte> target, SerializationContext context) =>
            serde.Serialize((TChoice)value!, target, context);

        public override bool TryWriteDraft(T value, IBufferWriter<byte> target, SerializationContext context) =>
            serde.TryWriteDraft((TChoice)value!, target, context);

        public override T Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) => serde.Deserialize(data, context);
    }
}
