using System.Collections;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Moldau.Client.Serialization;

namespace Moldau.Streams.Formats;

/// <summary>A comparer in a value.</summary>
/// <param name="Owner">The type whose member has the collection, or the collection if it is the whole value.</param>
/// <param name="Member">The member; null for the whole value.</param>
/// <param name="Level">The number of collections within the member that contain the collection.</param>
/// <param name="Kind">Equal for comparers that compare alike.</param>
internal readonly record struct PlacedComparer(Type Owner, string? Member, int Level, object Kind)
{
    public HiddenMember AsHidden() =>
        Member is null ? new(Owner, "Comparer", $"the comparer of {Owner}") : new(Owner, Member, $"the comparer of {Owner}.{Member}");
}

/// <summary>Finds the comparers of the collections in a value, which JSON does not store. Thread-safe.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Trimmed)]
internal static class CollectionComparers
{
    private const string Trimmed = "A member that was trimmed is not reported.";

    // That of JSON.
    private const int DepthMax = 64;

    private static readonly ConcurrentDictionary<Type, Plan> Plans = new();
    private static readonly ConcurrentDictionary<Type, bool> DefaultEqualities = new();

    /// <summary>Returns whether a value that is declared with a type can contain a comparer.</summary>
    public static bool MayBeIn(Type declared) => MayBeIn(declared, []);

    /// <summary>Returns the comparers of a value, apart from those for the default equality.</summary>
    public static IReadOnlyCollection<PlacedComparer> Of(object? value, Type declared)
    {
        if (value is null || PlanOf(value.GetType()).IsEmpty)
            return [];
        var search = new Search();
        search.Visit(value, declared, new PlacedComparer(declared, null, 0, declared), 0);
        return search.Found;
    }

    private static bool MayBeIn(Type type, HashSet<Type> seen)
    {
        if (type.IsPrimitive || type.IsEnum || type == typeof(string) || !seen.Add(type))
            return false;
        if (type.HasElementType)
            return MayBeIn(type.GetElementType()!, seen);
        if (type.IsInterface || type == typeof(object) || ComparerOf(type) is not null)
            return true;
        if (HiddenState.IsKnownToJson(type))
            return Array.Exists(type.GenericTypeArguments, argument => MayBeIn(argument, seen));
        return !type.IsSealed
            || JsonLosses.IsCollection(type)
            || HiddenState.StoredFields(type).Any(each => MayBeIn(each.Field.FieldType, seen));
    }

    private static Plan PlanOf(Type type) => Plans.GetOrAdd(type, static type =>
        {
            if (!type.IsAssignableTo(typeof(IEnumerable)))
                return new Plan(
                    null,
                    false,
                    MayBeIn(type) ? [.. HiddenState.StoredFields(type).Where(static each => MayBeIn(each.Field.FieldType))] : []
                );
            Type[] parts = type.HasElementType ? [type.GetElementType()!] : type.GenericTypeArguments;
            bool mayBeInItems = !HiddenState.IsKnownToJson(type) || Array.Exists(parts, MayBeIn);
            return new Plan(ComparerOf(type), mayBeInItems && JsonLosses.IsCollection(type), []) { Default = JsonLosses.DefaultOf(type) };
        });

    private static PropertyInfo? ComparerOf(Type type) =>
        type.IsAssignableTo(typeof(IEnumerable)) ? type.GetProperty("Comparer") ?? type.GetProperty("KeyComparer") : null;

    // Their items come back in the same order, and nothing can be added or looked up.
    private static bool IsSequence(Type declared) =>
        declared.IsGenericType
        && (
            declared.GetGenericTypeDefinition() == typeof(IEnumerable<>)
            || declared.GetGenericTypeDefinition() == typeof(IReadOnlyCollection<>)
        );

    // For equality, the default comparer of strings is the ordinal one.
    private static bool IsDefaultEquality(PropertyInfo property, object comparer) =>
        comparer is StringComparer
            ? comparer == StringComparer.Ordinal && property.PropertyType == typeof(IEqualityComparer<string>)
            : DefaultEqualities.GetOrAdd(comparer.GetType(), static type =>
                type.BaseType is { IsGenericType: true } parent
                && parent.GetGenericTypeDefinition() == typeof(EqualityComparer<>)
                && parent.GetProperty("Default")?.GetValue(null)?.GetType() == type
            );

    /// <summary>Represents where the objects of a type can have comparers.</summary>
    private sealed record Plan(PropertyInfo? Comparer, bool HasItems, (FieldInfo Field, string Name)[] Fields)
    {
        /// <summary>Gets the default of a struct, which cannot be enumerated.</summary>
        public object? Default { get; init; }

        public bool IsEmpty => Comparer is null && !HasItems && Fields.Length == 0;
    }

    private sealed class Search
    {
        private HashSet<object>? seen;

        public HashSet<PlacedComparer> Found { get; } = [];

        public void Visit(object? value, Type declared, PlacedComparer place, int depth)
        {
            if (value is null || depth > DepthMax || PlanOf(value.GetType()) is not { IsEmpty: false } plan)
                return;
            if (!IsSequence(declared) && plan.Comparer?.GetValue(value) is { } comparer && !IsDefaultEquality(plan.Comparer, comparer))
                Found.Add(place with { Kind = ComparerKinds.Of(comparer) });
            // A member that is not stored may lead back.
            if (depth > 1 && !(seen ??= new(ReferenceEqualityComparer.Instance)).Add(value))
                return;
            // The entries of a dictionary, and the parts of a tuple, count for the member that has them.
            bool isOwner = !HiddenState.IsKnownToJson(value.GetType());
            foreach ((FieldInfo field, string name) in plan.Fields)
                Visit(
                    field.GetValue(value),
                    field.FieldType,
                    isOwner ? place with { Owner = value.GetType(), Member = name, Level = 0 } : place,
                    depth + 1
                );
            if (!plan.HasItems || plan.Default?.Equals(value) == true)
                return;
            foreach (object? item in (IEnumerable)value)
                Visit(item, typeof(object), place with { Level = place.Level + 1 }, depth + 1);
        }
    }
}
