using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Moldau.Client.Serialization;

/// <summary>
/// Chooses the serializer of a type: one that was added for it in the topic of a record, then one that was added for it, then
/// that of <see cref="Serdes"/>, then JSON. Immutable.
/// </summary>
/// <example><code>SerdeSet serdes = SerdeSet.Default.WithJson(ShopJson.Default);</code></example>
public sealed class SerdeSet
{
    private readonly ImmutableDictionary<Type, object> known;
    private readonly ImmutableDictionary<(Type Type, SerializationContext Place), object> byTopic;
    private readonly ImmutableList<JsonSerializerOptions> json;

    private SerdeSet(
        ImmutableDictionary<Type, object> known,
        ImmutableDictionary<(Type Type, SerializationContext Place), object> byTopic,
        ImmutableList<JsonSerializerOptions> json
    )
    {
        this.byTopic = byTopic;
        this.known = known;
        this.json = json;
    }

    /// <summary>Gets the serializers of <see cref="Serdes"/>, also for the nullable types.</summary>
    public static SerdeSet Default { get; } =
        new SerdeSet(ImmutableDictionary<Type, object>.Empty, ImmutableDictionary<(Type, SerializationContext), object>.Empty, [])
            .With(Serdes.String)
            .With(Serdes.Bytes)
            .With(Serdes.Memory)
            .WithNullable(Serdes.Int16)
            .WithNullable(Serdes.Int32)
            .WithNullable(Serdes.Int64)
            .WithNullable(Serdes.Guid);

    /// <summary>Returns a set in which a type has another serializer.</summary>
    public SerdeSet With<T>(ISerde<T> serde) => new(known.SetItem(typeof(T), serde), byTopic, json);

    /// <summary>Returns a set in which a type has another serializer in one topic, for keys and values.</summary>
    public SerdeSet With<T>(string topic, ISerde<T> serde) => With(topic, RecordPart.Key, serde).With(topic, RecordPart.Value, serde);

    /// <summary>Returns a set in which a type has another serializer for either the keys or the values of one topic.</summary>
    public SerdeSet With<T>(string topic, RecordPart part, ISerde<T> serde)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentNullException.ThrowIfNull(serde);
        return new SerdeSet(known, byTopic.SetItem((typeof(T), new SerializationContext(topic, part)), serde), json);
    }

    /// <summary>
    /// Returns a set in which the serializers of a topic also serve topics with copies of its records, such as those for retries and dead
    /// letters. Serializers that were added for these topics stay.
    /// </summary>
    public SerdeSet WithCopies(string topic, IEnumerable<string> copies)
    {
        var copied =
            from copy in copies
            from entry in byTopic
            where entry.Key.Place.Topic == topic
            select KeyValuePair.Create((entry.Key.Type, entry.Key.Place with { Topic = copy }), entry.Value);
        return new SerdeSet(known, byTopic.SetItems(copied).SetItems(byTopic), json);
    }

    /// <summary>Returns a set that writes the types of a source-generated context as JSON. Works with Native AOT.</summary>
    public SerdeSet WithJson(JsonSerializerContext context) => WithJson(context.Options);

    /// <summary>
    /// Returns a set that writes types as JSON: those for which the <see cref="JsonSerializerOptions.TypeInfoResolver"/> has metadata, or
    /// without one any type by reflection, as <see cref="JsonSerializer"/> does.
    /// </summary>
    /// <exception cref="ArgumentException">The options have no resolver, and the application has turned reflection off.</exception>
    public SerdeSet WithJson(JsonSerializerOptions options) =>
        new(known, byTopic, json.Add(options.TypeInfoResolver is null ? WithReflection(options) : options));

    /// <summary>Returns the serializer of a type. If topics have their own ones, it chooses by the topic of each record.</summary>
    /// <exception cref="InvalidOperationException">The set has none, or JSON would write the type as an empty object, as it does a tuple.</exception>
    public ISerde<T> Get<T>()
    {
        ISerde<T>? serde = Find<T>();
        if (!byTopic.IsEmpty && FindByTopic<T>() is { Count: > 0 } byPlace)
            return new TopicSerde<T>(byPlace, serde);
        if (serde is not null)
            return serde is JsonSerde<T> { WriteLoss: { } loss } ? throw new InvalidOperationException(loss) : serde;
        throw new InvalidOperationException(
            json.IsEmpty
                ? $"there is no serializer for {typeof(T)}: add one with SerdeSet.With, or a JsonSerializerContext with SerdeSet.WithJson"
                : $"there is no serializer for {typeof(T)}: add [JsonSerializable(typeof({NameInCode(typeof(T))}))] to your JsonSerializerContext, or a serializer with SerdeSet.With"
        );
    }

    /// <summary>
    /// Returns the serializer of a type whose values must read back as they were written, such as state. Where <see cref="Get"/> warns of a
    /// member that JSON cannot read, this method throws.
    /// </summary>
    /// <param name="place">Where the values are written.</param>
    /// <exception cref="InvalidOperationException">The set has none, or JSON would lose a member. The message names it.</exception>
    public ISerde<T> GetLossless<T>(SerializationContext place)
    {
        ISerde<T> serde = Get<T>();
        object? chosen = serde is TopicSerde<T> ? byTopic.GetValueOrDefault((typeof(T), place)) ?? Find<T>() : serde;
        return chosen is JsonSerde<T> { RoundTripLoss: { } loss } ? throw new InvalidOperationException(loss) : serde;
    }

    /// <summary>Returns what completes the drafts of a place: the registry of its own serializers, or else the only one of the set.</summary>
    /// <exception cref="SerializationException">There is none, or several.</exception>
    internal IDraftCompleter CompleterOf(SerializationContext place)
    {
        return Single(byTopic.Where(entry => entry.Key.Place == place).Select(static entry => entry.Value))
            ?? Single(known.Values)
            ?? throw SerializationException.ForWriting(
                place,
                typeof(byte[]),
                new InvalidOperationException("its schema registry is not known here: add its serializer for this topic")
            );

        static IDraftCompleter? Single(IEnumerable<object> serdes) =>
            serdes.OfType<IDraftSource>().Select(static serde => serde.Completer).Distinct().ToArray() is [var only] ? only : null;
    }

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Trimmed applications turn the feature switch off.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Trimmed applications turn the feature switch off.")]
    private static JsonSerializerOptions WithReflection(JsonSerializerOptions options) =>
        JsonSerializer.IsReflectionEnabledByDefault
            ? new JsonSerializerOptions(options) { TypeInfoResolver = new DefaultJsonTypeInfoResolver() }
            : throw new ArgumentException(
                "the application has no reflection for JSON, as with trimming and Native AOT: set the TypeInfoResolver of the options to a JsonSerializerContext",
                nameof(options)
            );

    private static string NameInCode(Type type) =>
        type.IsSZArray ? $"{NameInCode(type.GetElementType()!)}[]"
        : type.Name.Split('`') is [var name, _] ? $"{name}<{string.Join(", ", type.GenericTypeArguments.Select(NameInCode))}>"
        : type.Name;

    private ISerde<T>? Find<T>()
    {
        if (known.TryGetValue(typeof(T), out object? serde))
            return (ISerde<T>)serde;
        foreach (JsonSerializerOptions options in json)
        {
            if (options.TryGetTypeInfo(typeof(T), out JsonTypeInfo? type))
                return Serdes.Json((JsonTypeInfo<T>)type);
        }

        return null;
    }

    private Dictionary<SerializationContext, ISerde<T>> FindByTopic<T>() =>
        byTopic
            .Where(static entry => entry.Key.Type == typeof(T))
            .ToDictionary(static entry => entry.Key.Place, static entry => (ISerde<T>)entry.Value);

    private SerdeSet WithNullable<T>(ISerde<T> serde)
        where T : struct => With(serde).With(Serdes.Nullable(serde));
}
