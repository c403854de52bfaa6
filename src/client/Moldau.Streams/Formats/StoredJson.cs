using System.Buffers;
using System.Text.Json;
using Moldau.Client.Serialization;

namespace Moldau.Streams.Formats;

/// <summary>
/// Refuses JSON in a store or a repartition topic that its type would not write again: a value with a member that the type lacks or no
/// longer reads, or a key with other bytes. The next write would lose the member, and no lookup would find the key. Thread-safe.
/// </summary>
/// <param name="inner">The serializer.</param>
/// <param name="removed">The members that the application has removed on purpose.</param>
/// <param name="getters">The members that the type writes, and has no setter for.</param>
internal sealed class StoredJson<T>(ISerde<T> inner, string[] removed, string[] getters) : ISerde<T>
{
    private const int Slots = 64;

    // The comparison costs more than a read, so it is made once for each sequence of member names.
    private readonly long[] verified = new long[Slots];

    public ISerde<T> Inner => inner;

    /// <summary>Gets the check of each value that is written; null if the type can contain no comparer.</summary>
    public ComparerCheck<T>? Comparers { get; init; }

    public ValueTask PrepareAsync(T value, SerializationContext context, CancellationToken cancellation) =>
        inner.PrepareAsync(value, context, cancellation);

    public ValueTask PrepareAsync(ReadOnlyMemory<byte> data, SerializationContext context, CancellationToken cancellation) =>
        ((IDeserializer<T>)inner).PrepareAsync(data, context, cancellation);

    /// <exception cref="TopologyException">The value has a comparer that JSON loses.</exception>
    public void Serialize(T value, IBufferWriter<byte> target, SerializationContext context)
    {
        inner.Serialize(value, target, context);
        Comparers?.Run(value, context.Topic);
    }

    /// <exception cref="TopologyException">The type does not fit the JSON.</exception>
    public T Deserialize(ReadOnlyMemory<byte> data, SerializationContext context)
    {
        T value = inner.Deserialize(data, context);
        if (data.Span is not ([(byte)'{', .., (byte)'}'] or [(byte)'[', .., (byte)']']))
            return value;
        long names = HashOfNames(data.Span);
        ref long slot = ref verified[(ulong)names % Slots];
        if (slot != names && Verify(data, value, context with { Headers = default }))
            slot = names;
        return value;
    }

    private static long HashOfNames(ReadOnlySpan<byte> json)
    {
        long hash = 1;
        for (int colon; (colon = json.IndexOf((byte)':')) >= 0; json = json[(colon + 1)..])
        {
            if (json[..colon].TrimEnd((byte)' ') is [.. var before, (byte)'"'])
                hash = (hash * 1_000_003) + BytesComparer.Hash(before[(before.LastIndexOf((byte)'"') + 1)..]);
        }

        return hash;
    }

    /// <summary>Returns whether all JSON with these names fits. A member that is null, 0 or false loses nothing, but another value of it would.</summary>
    private bool Verify(ReadOnlyMemory<byte> stored, T value, SerializationContext place)
    {
        var again = new ByteWriter();
        inner.Serialize(value, again, place);
        if (again.Span.SequenceEqual(stored.Span))
            return true;
        if (place.Part == RecordPart.Key)
            throw Refusal(
                $"'{place.Topic}' has the key {RecordSize.Show(stored)}, which {typeof(T)} now writes as {RecordSize.Show(again.Memory)}, so equal keys would not meet: undo the change of the type"
            );
        (List<Member> before, List<Member> after) = (MembersOf(stored), MembersOf(again.Memory));
        List<Member> lacking = Without(before, after);
        if (lacking.Find(static each => each.HasContent) is { } lost)
            throw Refusal(
                $"'{place.Topic}' has JSON with the member '{lost.Path}', which {typeof(T)} lacks, so its content would be lost. If it was renamed, keep "
                    + $"its name with [JsonPropertyName(\"{lost.Name}\")]. If it was removed, call Forget<{StateTypes.NameInCode(typeof(T))}>(\"{lost.Name}\")"
            );

        // Without a new member, a getter with another value is no rename: it may depend on the clock.
        if (!before.Exists(static each => each.Getter is not null) || Without(after, before) is not [var added, ..])
            return lacking.Count == 0;
        var values = after.Select(static each => (each.Path.ToUpperInvariant(), each.Value)).ToHashSet();
        IEnumerable<Member> computed = before.Where(static each => each is { Getter: not null, HasContent: true });
        if (computed.FirstOrDefault(each => !values.Contains((each.Path.ToUpperInvariant(), each.Value))) is { } unread)
            throw Refusal(
                $"'{place.Topic}' has JSON with the member '{unread.Path}', which {typeof(T)} now computes with another value, so its content would be lost. If it "
                    + $"was renamed, as '{added.Path}' suggests, give the new member [JsonPropertyName(\"{unread.Getter}\")] and mark the getter [JsonIgnore]. "
                    + $"If it is meant to be computed, call Forget<{StateTypes.NameInCode(typeof(T))}>(\"{unread.Getter}\")"
            );

        // This row may have had the value that the getter returns for a new object.
        return false;
    }

    private static List<Member> Without(List<Member> members, List<Member> others)
    {
        var paths = others.Select(static each => each.Path).ToHashSet(StringComparer.OrdinalIgnoreCase);
        return members.FindAll(each => !paths.Contains(each.Path));
    }

    private static TopologyException Refusal(string message) => new($"{message}, or rebuild the store with Version") { StopsTask = true };

    private List<Member> MembersOf(ReadOnlyMemory<byte> json)
    {
        using JsonDocument document = JsonDocument.Parse(json, new JsonDocumentOptions { MaxDepth = int.MaxValue });
        return [.. MembersOf(document.RootElement, new("", "", null, null))];
    }

    // Items have no index in their paths, because a set may read them in another order.
    private IEnumerable<Member> MembersOf(JsonElement element, Member parent) =>
        element.ValueKind switch
        {
            JsonValueKind.Array => element.EnumerateArray().SelectMany(item => MembersOf(item, parent)).Prepend(parent),
            JsonValueKind.Object => element
                .EnumerateObject()
                .Where(member => !Has(removed, member.Name))
                .SelectMany(member => MembersOf(member.Value, Child(parent, member.Name)))
                .Prepend(parent),
            _ => [parent with { Value = element.GetRawText() }],
        };

    private Member Child(Member parent, string name) =>
        new(parent.Path.Length == 0 ? name : $"{parent.Path}.{name}", name, Has(getters, name) ? name : parent.Getter, null);

    private static bool Has(string[] names, string name) => Array.Exists(names, each => HiddenState.AreAlike(each, name));

    /// <summary>Represents a member, or an item of it.</summary>
    /// <param name="Path">Its name, after those of the members that contain it.</param>
    /// <param name="Name">Its own name.</param>
    /// <param name="Getter">The name of the nearest member without a setter in that path, if any.</param>
    /// <param name="Value">Its JSON; null for an object or an array.</param>
    private sealed record Member(string Path, string Name, string? Getter, string? Value)
    {
        public bool HasContent => Value is not ("null" or "0" or "false");
    }
}
