using System.Collections;
using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Moldau.Client.Serialization;

/// <summary>
/// Refuses a value of which System.Text.Json would silently leave out members, because it writes each object as the type with which it is
/// declared. Visits only the parts of a value that can have such members; a hook in the serializer would turn off its generated code.
/// Thread-safe.
/// </summary>
internal sealed class JsonValueCheck
{
    private const int DefaultDepthMax = 64;

    private readonly ConcurrentDictionary<(Type Declared, Type Actual), Plan> plans = new();
    private readonly JsonTypeInfo root;
    private readonly JsonSerializerOptions options;
    private readonly bool isNeeded;

    public JsonValueCheck(JsonTypeInfo root)
    {
        this.root = root;
        options = root.Options;
        isNeeded = JsonLosses.DependOnValue(root);
    }

    /// <exception cref="InvalidOperationException">The value would lose a member. The message names it.</exception>
    public void Run<T>(T value)
    {
        if (isNeeded)
            Visit(root, value, 0, options.ReferenceHandler is null ? null : new HashSet<object>(ReferenceEqualityComparer.Instance));
    }

    // Returns false at a cycle, which the serializer reports. With a ReferenceHandler cycles are valid, and each object is visited once.
    private bool Visit(JsonTypeInfo declared, object? value, int depth, HashSet<object>? seen)
    {
        if (value is null || seen?.Add(value) == false)
            return true;
        if (depth > (options.MaxDepth > 0 ? options.MaxDepth : DefaultDepthMax))
            return false;
        if (!plans.TryGetValue((declared.Type, value.GetType()), out Plan? plan))
            plans[(declared.Type, value.GetType())] = plan = PlanOf(declared, value.GetType());
        if (plan.Loss is not null)
            throw new InvalidOperationException(plan.Loss);
        if (plan.Union?.UnionDeconstructor?.Invoke(value) is ({ } caseType, var held))
            return Visit(options.GetTypeInfo(caseType), held, depth + 1, seen);
        foreach ((JsonPropertyInfo member, JsonTypeInfo type) in plan.Members)
        {
            object? content = member.Get!(value);
            if (member.ShouldSerialize?.Invoke(value, content) != false && !Visit(type, content, depth + 1, seen))
                return false;
        }

        // The default of an ImmutableArray cannot be enumerated, and the options may leave it out.
        return plan.Items is null || plan.Default?.Equals(value) == true || VisitItems(plan.Items, value, depth + 1, seen);
    }

    private bool VisitItems(JsonTypeInfo items, object collection, int depth, HashSet<object>? seen)
    {
        // An enumerator would be allocated.
        if (collection is IList list)
        {
            for (int i = 0; i < list.Count; i++)
            {
                if (!Visit(items, list[i], depth, seen))
                    return false;
            }

            return true;
        }

        foreach (object? item in (collection as IDictionary)?.Values ?? (IEnumerable)collection)
        {
            if (!Visit(items, item, depth, seen))
                return false;
        }

        return true;
    }

    private Plan PlanOf(JsonTypeInfo declared, Type actual)
    {
        JsonTypeInfo written = WrittenAs(declared, actual);
        List<(JsonPropertyInfo, JsonTypeInfo)> members = [];
        foreach (JsonPropertyInfo member in JsonLosses.Kept(written))
        {
            if (ToVisit(member.PropertyType) is { } type)
                members.Add((member, type));
        }

        bool hasItems =
            JsonLosses.IsCollection(actual)
            && (written.Kind != JsonTypeInfoKind.Dictionary || typeof(IDictionary).IsAssignableFrom(actual));
        JsonTypeInfo? items = hasItems ? ToVisit(written.ElementType) : null;
        return new Plan(
            JsonLosses.OfValue(written, actual),
            [.. members],
            items,
            items is null ? null : JsonLosses.DefaultOf(actual),
            written.Kind == JsonTypeInfoKind.Union ? written : null
        );
    }

    // Only object, Nullable and the types of [JsonDerivedType] are written as another type than the declared one.
    private JsonTypeInfo WrittenAs(JsonTypeInfo declared, Type actual)
    {
        bool isOwn =
            declared.Type == typeof(object)
            || Nullable.GetUnderlyingType(declared.Type) is not null
            || declared.PolymorphismOptions?.DerivedTypes.Any(derived => derived.DerivedType == actual) == true;
        return isOwn && options.TryGetTypeInfo(actual, out JsonTypeInfo? own) ? own : declared;
    }

    private JsonTypeInfo? ToVisit(Type? type) =>
        type is not null && options.TryGetTypeInfo(type, out JsonTypeInfo? found) && JsonLosses.DependOnValue(found) ? found : null;

    /// <summary>Represents what to do with the objects of one type at places with one declared type.</summary>
    private sealed record Plan(
        string? Loss,
        (JsonPropertyInfo Member, JsonTypeInfo Type)[] Members,
        JsonTypeInfo? Items,
        object? Default,
        JsonTypeInfo? Union
    );
}
