using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Moldau.Client.Serialization;

namespace Moldau.Streams.Formats;

/// <summary>Finds the serializers of a topology, and notes what JSON loses of the types in its stores and repartition topics.</summary>
internal sealed class StateTypes(SerdeSet serdes)
{
    private readonly List<HiddenMember> hidden = [];

    public SerdeSet Serdes => serdes;

    /// <summary>Gets the members whose loss the application accepts.</summary>
    public List<(Type Owner, string Member)> Forgotten { get; } = [];

    /// <summary>Gets what the state loses when it is stored, with the remedy; null if nothing is known.</summary>
    public string? Loss =>
        hidden is [var first, ..]
            ? $"JSON does not store {string.Join(", ", hidden.Select(static each => each.What).Distinct())}, so the state would lose that whenever it is read again: "
                + "keep it in a public property, or a collection with its default comparer. If it need not be stored, mark it [JsonIgnore] "
                + $"or call Forget<{NameInCode(first.Owner)}>(\"{first.Member}\")"
            : null;

    public static string NameInCode(Type type) =>
        type.Name.Split('`') is [var name, _] ? $"{name}<{string.Join(", ", type.GenericTypeArguments.Select(NameInCode))}>" : type.Name;

    /// <summary>Returns the serializer for a store or a repartition topic. Called while the topology is built.</summary>
    /// <param name="place">The topic.</param>
    /// <param name="origin">The source topic whose own serializers serve it too, if any.</param>
    /// <param name="seed">The first value of an aggregate, if any.</param>
    public ISerde<T> FindInternal<T>(SerializationContext place, string? origin, T? seed)
    {
        ISerde<T> serde = Of((origin is null ? serdes : serdes.WithCopies(origin, [place.Topic])).GetLossless<T>(place), place);
        if (serde is not JsonSerde<T> json)
            return serde;
        HashSet<Type> parts = [];
        List<HiddenMember> found = HiddenState.FieldsOf(typeof(T), parts);
        found.AddRange(LostComparers(typeof(T), () => seed, value => Copy(json, (T)value, place)));

        // A seed does not show the items that its collections will have, and a processor has no seed.
        JsonSerializerOptions options = new(json.TypeInfo.Options)
        {
            TypeInfoResolver = json.TypeInfo.Options.TypeInfoResolver?.WithAddedModifier(JsonLosses.AddHiddenSetters),
        };
        foreach (Type part in parts.Where(static part => !HiddenState.IsKnownToJson(part)))
            found.AddRange(LostComparers(part, () => Create(part, options), value => Copy(value, options.GetTypeInfo(part))));
        hidden.AddRange(found.Where(each => !Forgotten.Exists(waiver => Covers(waiver, each))));
        string[] removed = [.. Forgotten.Where(each => parts.Contains(each.Owner)).Select(static each => each.Member)];
        // What is found here is refused at the start, unless the state is older than that check.
        bool IsAccepted(HiddenMember member) => found.Contains(member) || Forgotten.Exists(waiver => Covers(waiver, member));
        return new StoredJson<T>(json, removed, [.. parts.SelectMany(HiddenState.GettersOf)])
        {
            Comparers = CollectionComparers.MayBeIn(typeof(T)) ? new ComparerCheck<T>(value => Copy(json, value, place), IsAccepted) : null,
        };
    }

    /// <summary>Returns the serializer that serves a topic, if a type has several.</summary>
    public static ISerde<T> Of<T>(ISerde<T> serde, SerializationContext place) => (serde as TopicSerde<T>)?.Find(place) ?? serde;

    private static bool Covers((Type Owner, string Member) waiver, HiddenMember member) =>
        member.Owner.IsAssignableTo(waiver.Owner) && HiddenState.AreAlike(waiver.Member, member.Member);

    private static List<HiddenMember> LostComparers(Type type, Func<object?> sample, Func<object, object?> copy)
    {
        try
        {
            return sample() is { } value
                ?
                [
                    .. CollectionComparers
                        .Of(value, type)
                        .Except(CollectionComparers.Of(copy(value), type))
                        .Select(static each => each.AsHidden()),
                ]
                : [];
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The type needs more than its defaults to be created or written.
            return [];
        }
    }

    // JSON passes the defaults to a constructor with parameters.
    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "If the constructor was trimmed, JSON creates the object.")]
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "As for IL2067.")]
    private static object? Create(Type type, JsonSerializerOptions options) =>
        type.GetConstructor(Type.EmptyTypes) is null
            ? JsonSerializer.Deserialize("{}", options.GetTypeInfo(type))
            : Activator.CreateInstance(type);

    private static object? Copy(object value, JsonTypeInfo type) =>
        JsonSerializer.Deserialize(JsonSerializer.SerializeToUtf8Bytes(value, type), type);

    private static T Copy<T>(JsonSerde<T> serde, T value, SerializationContext place)
    {
        var bytes = new ByteWriter();
        serde.Serialize(value, bytes, place);
        return serde.Deserialize(bytes.Memory, place);
    }
}
