using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Moldau.Client.Serialization;

/// <summary>
/// Reads JSON without the silent losses of System.Text.Json: it sets properties that have no public setter, accepts names in another letter
/// case, and reports members that the type or the record lacks. Whatever the type's own options can read is read. Thread-safe.
/// </summary>
internal sealed class JsonReading<T>
{
    // An exception costs as much as many records, so that an attempt which has failed is left out for a while.
    private const int ReadsWithoutAttempt = 1000;

    // The search for missing members costs an eighth of a read. A record that lacks one has fewer colons than a complete one, so that after
    // a complete record this many with the same number of colons are not searched.
    private const byte ReadsWithoutSearch = 31;
    private const string MissingAdvice =
        " They are read as 0 or null. If records may lack a member, make it nullable or an optional parameter of the constructor";

    private readonly JsonTypeInfo<T> type;

    // From the strictest to the most tolerant.
    private readonly Attempt[] attempts;
    private readonly ConcurrentDictionary<string, Shortcut> shortcuts = new(StringComparer.Ordinal);

    // By the number of colons. A lost decrement only delays the next search.
    private readonly byte[] unsearched = new byte[256];

    public JsonReading(JsonTypeInfo<T> type)
    {
        this.type = type;
        attempts = AttemptsFor(type);
        Loss = JsonLosses.OfRoundTrip(attempts.Length > 0 ? attempts[^1].Type : type);
    }

    /// <summary>Gets why values do not read back as they were written; null if no reason is known.</summary>
    public string? Loss { get; }

    public T Read(ReadOnlySpan<byte> json, in SerializationContext context)
    {
        string topic = context.Topic ?? "";
        (int first, string[] reasons) = StartFor(topic);
        ref byte readsLeft = ref unsearched[(byte)json.Count((byte)':')];
        int left = readsLeft;
        readsLeft = (byte)Math.Max(0, left - 1);
        string? failure = null;
        for (int i = first; i < attempts.Length; i++)
        {
            if (failure is not null && attempts[i].Advice is { } advice)
                reasons = [.. reasons.Where(each => !each.StartsWith(failure, StringComparison.Ordinal)), failure + advice];
            T value;
            try
            {
                value = JsonSerializer.Deserialize(json, left > 0 ? attempts[i].Type : attempts[i].Searching)!;
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                // Setters and converters throw exceptions of any type.
                failure = e.Message;
                continue;
            }

            if (left == 0 && i < attempts.Length - 1)
                readsLeft = ReadsWithoutSearch;
            if (i > first)
                shortcuts[topic] = new Shortcut(i, reasons);
            return Reported(value, reasons, context);
        }

        return Reported(JsonSerializer.Deserialize(json, type)!, failure is null ? [] : [failure], context);
    }

    private (int Attempt, string[] Reasons) StartFor(string topic)
    {
        if (shortcuts.TryGetValue(topic, out Shortcut? known) && known.ReadsLeft-- <= 0)
            shortcuts.TryRemove(topic, out _);
        return (known?.Attempt ?? 0, known?.Reasons ?? []);
    }

    private T Reported(T value, string[] reasons, in SerializationContext context)
    {
        if (Loss is not null)
            context.Losses?.Report(context.Topic, typeof(T), Loss);
        foreach (string reason in reasons)
            context.Losses?.Report(context.Topic, typeof(T), reason);
        return value;
    }

    private static Attempt[] AttemptsFor(JsonTypeInfo<T> type)
    {
        JsonSerializerOptions own = type.Options;
        // Metadata that the application has made by itself cannot be made again with other options.
        if (
            own.TypeInfoResolver is not { } resolver
            || !own.TryGetTypeInfo(typeof(T), out JsonTypeInfo? resolved)
            || !IsAlike(resolved, type)
        )
            return [];
        var options = new JsonSerializerOptions(own)
        {
            TypeInfoResolver = resolver.WithAddedModifier(JsonLosses.AddHiddenSetters),
            UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        };
        IJsonTypeInfoResolver searching = resolver
            .WithAddedModifier(JsonLosses.AddHiddenSetters)
            .WithAddedModifier(JsonDefaults.RequireOthers);
        List<Attempt> attempts = [];
        Add(options);
        if (own.UnmappedMemberHandling != JsonUnmappedMemberHandling.Disallow)
        {
            try
            {
                Add(new(options) { PropertyNameCaseInsensitive = true, AllowDuplicateProperties = false });
            }
            catch (InvalidOperationException)
            {
                // The type has members whose names differ in their case only.
            }

            Add(new(options) { UnmappedMemberHandling = JsonUnmappedMemberHandling.Skip }, advice: "");
        }

        return [.. attempts, new(attempts[^1].Type, attempts[^1].Type, MissingAdvice)];

        void Add(JsonSerializerOptions next, string? advice = null)
        {
            attempts.Add(new Attempt(Resolve(next), Resolve(new(next) { TypeInfoResolver = searching }), advice));
            options = next;
        }
    }

    // Options that are not read-only yet return a new object each time, which the application may have changed.
    private static bool IsAlike(JsonTypeInfo resolved, JsonTypeInfo type) =>
        resolved == type || (type.OriginatingResolver is not null && ContractOf(resolved).SequenceEqual(ContractOf(type)));

    private static IEnumerable<object?> ContractOf(JsonTypeInfo type) =>
        [
            type.Converter.GetType(),
            type.CreateObject?.Method.DeclaringType,
            type.OnDeserializing?.Method,
            type.OnDeserialized?.Method,
            type.NumberHandling,
            type.UnmappedMemberHandling,
            type.PolymorphismOptions?.DerivedTypes.Count,
            .. type.Properties.Select(static each =>
                (each.Name, each.Set is null, each.IsRequired, each.CustomConverter?.GetType(), each.NumberHandling)
            ),
        ];

    private static JsonTypeInfo<T> Resolve(JsonSerializerOptions options)
    {
        options.MakeReadOnly();
        return options.GetTypeInfo<T>();
    }

    /// <summary>Represents a way to read the type.</summary>
    /// <param name="Type">The metadata.</param>
    /// <param name="Searching">The same, but it fails for a missing member.</param>
    /// <param name="Advice">What follows the failure of the attempt before in the warning; null if this one accepts no further loss.</param>
    private sealed record Attempt(JsonTypeInfo<T> Type, JsonTypeInfo<T> Searching, string? Advice);

    /// <summary>Represents the attempt that has last read a record of a topic. All attempts that succeed return the same value.</summary>
    private sealed record Shortcut(int Attempt, string[] Reasons)
    {
        // A lost decrement only delays the next attempt.
        public int ReadsLeft { get; set; } = ReadsWithoutAttempt;
    }
}
