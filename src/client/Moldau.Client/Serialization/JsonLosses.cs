using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Moldau.Client.Serialization;

/// <summary>Finds the members of a type that System.Text.Json drops without an error.</summary>
[UnconditionalSuppressMessage(
    "Trimming",
    "IL2075",
    Justification = "A member that was trimmed is not reported. Tuples need no reflection."
)]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A member that was trimmed is not reported.")]
internal static class JsonLosses
{
    private const string IncludeFields = "set IncludeFields = true in JsonSourceGenerationOptions or JsonSerializerOptions";
    private const BindingFlags Hidden = BindingFlags.Instance | BindingFlags.NonPublic;
    private const BindingFlags Public = BindingFlags.Instance | BindingFlags.Public;

    /// <summary>Returns why a part of the type is written as an empty object; null if none is.</summary>
    public static string? OfWriting(JsonTypeInfo type) => Objects(type).Select(EmptyObject).FirstOrDefault(static loss => loss is not null);

    /// <summary>Returns why a value does not read back as it was written; null if no reason is known.</summary>
    public static string? OfRoundTrip(JsonTypeInfo type) =>
        Objects(type)
            .Select(static each => EmptyObject(each) ?? LostField(each, each.Type) ?? HiddenState(each) ?? UnreadProperty(each))
            .Concat(Reachable(type, []).Select(ReversedItems))
            .FirstOrDefault(static loss => loss is not null);

    /// <summary>Returns whether <see cref="OfValue"/> can find something in a value of a type, or in its parts.</summary>
    public static bool DependOnValue(JsonTypeInfo type) =>
        Reachable(type, [])
            .Any(static each =>
                each.Type == typeof(object)
                || (each.Kind == JsonTypeInfoKind.Object && !each.Type.IsSealed)
                || OfValue(each, each.Type) is not null
            );

    /// <summary>Returns which member an object loses if it is written as a type; null if it loses none. Ignores the members' content.</summary>
    public static string? OfValue(JsonTypeInfo written, Type actual)
    {
        if (written.Kind is JsonTypeInfoKind.None or JsonTypeInfoKind.Union || Nullable.GetUnderlyingType(written.Type) is not null)
            return null;
        if (written.Kind != JsonTypeInfoKind.Object)
            return StateOf(written.Type).FirstOrDefault(static member => !IsOfFramework(member)) is { } own
                ? $"JSON writes {written.Type} as a collection, without its property {own.Name}: make the items a property too, or mark it [JsonIgnore]"
                : null;
        // The proxies of an ORM add members that are no data.
        while (actual.Assembly.IsDynamic && actual.BaseType is { } parent)
            actual = parent;
        // The serializer refuses a derived type that is not listed, unless the application has chosen a fallback.
        if (actual == written.Type || written.PolymorphismOptions is not null)
            return LostField(written, written.Type) ?? HiddenState(written);
        return LostField(written, actual)
            ?? (
                DerivedLoss(written, actual) is { } loss
                    ? $"JSON writes a {actual} as the {written.Type} that it is declared as, {loss}: add [JsonDerivedType(typeof({actual.Name}), \"{actual.Name}\")] to {written.Type.Name}, or declare it as {actual.Name}"
                    : null
            );
    }

    /// <summary>Returns the properties that are written by their own metadata, and whose content no other member has.</summary>
    public static IEnumerable<JsonPropertyInfo> Kept(JsonTypeInfo type) =>
        Written(type).Where(property => property.CustomConverter is null && !IsComputed(type, property));

    /// <summary>Lets a type read the properties that it writes, and that have no public setter.</summary>
    public static void AddHiddenSetters(JsonTypeInfo type)
    {
        // Such properties are not written then, and a setter would hide that from OfRoundTrip.
        if (type.Options.IgnoreReadOnlyProperties)
            return;
        foreach (JsonPropertyInfo property in Written(type))
        {
            if (!IsRead(type, property) && property.AttributeProvider is PropertyInfo member)
                property.Set = HiddenSetterOf(member, property.IsGetNullable);
        }
    }

    /// <summary>Returns whether the objects of a type hold their items. Others, such as iterators and queries, may yield them only once.</summary>
    public static bool IsCollection(Type type) =>
        typeof(ICollection).IsAssignableFrom(type)
        || Array.Exists(type.GetInterfaces(), static each =>
            each.IsGenericType
            && (
                each.GetGenericTypeDefinition() == typeof(ICollection<>) || each.GetGenericTypeDefinition() == typeof(IReadOnlyCollection<>)
            )
        );

    /// <summary>Returns the default of a struct; null for a class.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "The type is that of an object, and no constructor is called.")]
    public static object? DefaultOf(Type type) => type.IsValueType ? RuntimeHelpers.GetUninitializedObject(type) : null;

    private static Action<object, object?>? HiddenSetterOf(PropertyInfo property, bool isNullable)
    {
        if (property.SetMethod is not null)
            return property.SetValue;
        Type type = property.PropertyType;
        FieldInfo? backing = Array.Find(property.DeclaringType!.GetFields(Hidden), each => each.FieldType == type && Backs(each, property));
        // Others, such as interfaces and dependencies, cannot be created from JSON.
        bool isReadable =
            type.IsValueType
            || type == typeof(string)
            || (
                type.GetConstructor(Type.EmptyTypes) is null
                    ? typeof(IEnumerable).IsAssignableFrom(type) && (type.IsArray || type.IsInterface)
                    : typeof(IEnumerable).IsAssignableFrom(type) || Array.Exists(type.GetProperties(), static each => each.CanWrite)
            );
        if (backing is null || !isReadable)
            return null;
        // The getter may compute its result from a field that another member has set, such as a gross price from the net one.
        bool mayCompute = (type.IsValueType || type == typeof(string)) && !backing.IsDefined(typeof(CompilerGeneratedAttribute));
        return (target, value) =>
        {
            // Many languages write an empty list as null, which a type with an initialized one does not expect.
            if (value is null && !isNullable)
                return;
            if (!mayCompute || backing.GetValue(target) is null || !Equals(property.GetValue(target), value))
                backing.SetValue(target, value);
        };
    }

    private static string? DerivedLoss(JsonTypeInfo written, Type actual)
    {
        if (written.Type.IsAbstract && !Written(written).Any())
            return "which is {}";
        IEnumerable<string> state;
        if (RuntimeFeature.IsDynamicCodeSupported)
            state = StateOf(actual).Select(static member => member.Name);
        else if (written.Options.TryGetTypeInfo(actual, out JsonTypeInfo? own))
            state = Written(own).Where(property => !IsComputed(own, property)).Select(NameOf);
        else
            return "and a native program cannot tell which members that leaves out";
        Type[] declaring = written.Type.IsInterface ? [written.Type, .. written.Type.GetInterfaces()] : [written.Type];
        IEnumerable<string> declared = declaring.SelectMany(static type => type.GetProperties(Public)).Select(static member => member.Name);
        return state.Except(declared).Except(written.Properties.Select(NameOf)).ToArray() is { Length: > 0 } lost
            ? $"without {string.Join(", ", lost)}"
            : null;
    }

    // The public properties that are not computed from others.
    private static IEnumerable<PropertyInfo> StateOf(Type type) =>
        type.GetProperties(Public)
            .Where(static member => member.GetIndexParameters().Length == 0 && !IsIgnored(member))
            .Where(static member => member.CanRead && (member.CanWrite || HasField(member)));

    // With another condition, such as WhenWritingNull, the member is meant to be written.
    private static bool IsIgnored(MemberInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition is JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenWriting;

    // Such as the capacity of a list, also in a collection that implements the interfaces by itself.
    private static bool IsOfFramework(PropertyInfo member) =>
        member.DeclaringType!.Namespace?.Split('.')[0] is "System" or "Microsoft" or "Google"
        || member.Name is "Count" or "Length" or "Capacity" or "Comparer" or "IsReadOnly" or "Keys" or "Values"
        || typeof(IEnumerable).IsAssignableFrom(member.PropertyType) && member.PropertyType != typeof(string);

    private static IEnumerable<JsonTypeInfo> Objects(JsonTypeInfo type) =>
        Reachable(type, []).Where(static each => each.Kind == JsonTypeInfoKind.Object && Nullable.GetUnderlyingType(each.Type) is null);

    private static IEnumerable<JsonTypeInfo> Reachable(JsonTypeInfo type, HashSet<Type> seen) =>
        seen.Add(type.Type)
            ? PartsOf(type)
                .SelectMany(part => type.Options.TryGetTypeInfo(part, out JsonTypeInfo? found) ? Reachable(found, seen) : [])
                .Prepend(type)
            : [];

    private static IEnumerable<Type> PartsOf(JsonTypeInfo type) =>
        Kept(type)
            .Select(static property => property.PropertyType)
            .Concat(type.PolymorphismOptions?.DerivedTypes.Select(static derived => derived.DerivedType) ?? [])
            .Concat(type.UnionCases.Select(static each => each.CaseType))
            .Append(type.ElementType ?? Nullable.GetUnderlyingType(type.Type))
            .OfType<Type>();

    private static IEnumerable<JsonPropertyInfo> Written(JsonTypeInfo type) =>
        type.Properties.Where(static property => property.Get is not null);

    private static string? EmptyObject(JsonTypeInfo type) =>
        !Written(type).Any() && (typeof(ITuple).IsAssignableFrom(type.Type) || LostFields(type, type.Type).Any())
            ? $"JSON writes each {type.Type} as {{}}, because its members are fields: use a record, or {IncludeFields}"
            : null;

    private static IEnumerable<FieldInfo> LostFields(JsonTypeInfo written, Type actual) =>
        actual
            .GetFields(Public)
            .Where(static field => !IsIgnored(field))
            // A property of the same name shows the field.
            .Where(field =>
                !Written(written).Any(each => NameOf(each).Equals(field.Name.TrimStart('_'), StringComparison.OrdinalIgnoreCase))
            );

    private static string? LostField(JsonTypeInfo written, Type actual) =>
        LostFields(written, actual).FirstOrDefault() is { } field
            ? $"JSON leaves out the field {actual}.{field.Name}: make it a property, mark it [JsonIgnore], or {IncludeFields}"
            : null;

    // The public properties of a BigInteger tell only whether it is even, and the like.
    private static string? HiddenState(JsonTypeInfo type) =>
        type.Type == typeof(BigInteger) || (type.Properties.Count == 0 && !type.Type.IsAbstract && type.Type.GetFields(Hidden).Length > 0)
            ? $"JSON writes a {type.Type} without its content, which is not in public properties: give it those, or a [JsonConverter]"
            : null;

    private static string? ReversedItems(JsonTypeInfo type) =>
        type
            is {
                Kind: JsonTypeInfoKind.Enumerable,
                Type.Name: "Stack`1" or "ConcurrentStack`1" or "ImmutableStack`1" or "IImmutableStack`1"
            }
            ? $"JSON reads the items of a {type.Type} in the reverse order: use a list"
            : null;

    private static string? UnreadProperty(JsonTypeInfo type) =>
        Written(type).FirstOrDefault(property => !IsRead(type, property) && HoldsState(property)) is { } lost
            ? $"JSON writes {type.Type}.{NameOf(lost)}, but does not read it back: give it a setter or a constructor parameter, or mark it [JsonIgnore] if it is computed"
            : null;

    private static bool IsRead(JsonTypeInfo type, JsonPropertyInfo property) =>
        property.Set is not null
        || property.AssociatedParameter is not null
        || (property.ObjectCreationHandling ?? type.PreferredPropertyObjectCreationHandling ?? type.Options.PreferredObjectCreationHandling)
            == JsonObjectCreationHandling.Populate;

    // Other members have the content of such a property, so nothing is lost with it.
    private static bool IsComputed(JsonTypeInfo type, JsonPropertyInfo property) =>
        !IsRead(type, property) && property.AttributeProvider is PropertyInfo { SetMethod: null } member && !HasField(member);

    // A get-only number or text is a constant, or is computed from other members.
    private static bool HoldsState(JsonPropertyInfo property)
    {
        if (property.AttributeProvider is not PropertyInfo member)
            return false;
        if (member.SetMethod is not null)
            return true;
        return property.Options.TryGetTypeInfo(member.PropertyType, out JsonTypeInfo? value)
            && (value.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary || Written(value).Any(IsSettable))
            && HasField(member);

        static bool IsSettable(JsonPropertyInfo inner) => inner is { Set: not null, AssociatedParameter: null };
    }

    private static bool HasField(PropertyInfo property) =>
        Array.Exists(property.DeclaringType!.GetFields(Hidden), field => Backs(field, property));

    private static bool Backs(FieldInfo field, PropertyInfo property) =>
        field.Name == $"<{property.Name}>k__BackingField"
        || field.Name.TrimStart('_').Equals(property.Name, StringComparison.OrdinalIgnoreCase);

    private static string NameOf(JsonPropertyInfo property) => (property.AttributeProvider as MemberInfo)?.Name ?? property.Name;
}
