using System.Diagnostics.CodeAnalysis;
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
internal static class JsonLosses
{
    private const string IncludeFields = "set IncludeFields = true in JsonSourceGenerationOptions or JsonSerializerOptions";
    private const BindingFlags Hidden = BindingFlags.Instance | BindingFlags.NonPublic;

    /// <summary>Returns why a part of the type is written as an empty object; null if none is.</summary>
    public static string? OfWriting(JsonTypeInfo type) => Search(type, EmptyObject, []);

    /// <summary>Returns why a value does not read back as it was written; null if no reason is known.</summary>
    public static string? OfRoundTrip(JsonTypeInfo type) => Search(type, static each => EmptyObject(each) ?? LostMember(each), []);

    private static string? Search(JsonTypeInfo type, Func<JsonTypeInfo, string?> check, HashSet<Type> seen)
    {
        if (!seen.Add(type.Type))
            return null;
        if (type.Kind == JsonTypeInfoKind.Object && Nullable.GetUnderlyingType(type.Type) is null && check(type) is { } reason)
            return reason;
        return PartsOf(type)
            .Select(part => type.Options.TryGetTypeInfo(part, out JsonTypeInfo? found) ? Search(found, check, seen) : null)
            .FirstOrDefault(static each => each is not null);
    }

    private static IEnumerable<Type> PartsOf(JsonTypeInfo type) =>
        Written(type)
            .Where(property => property.CustomConverter is null && !IsComputed(type, property))
            .Select(static property => property.PropertyType)
            .Concat(type.PolymorphismOptions?.DerivedTypes.Select(static derived => derived.DerivedType) ?? [])
            .Append(type.ElementType ?? Nullable.GetUnderlyingType(type.Type))
            .OfType<Type>();

    private static IEnumerable<JsonPropertyInfo> Written(JsonTypeInfo type) =>
        type.Properties.Where(static property => property.Get is not null);

    private static string? EmptyObject(JsonTypeInfo type) =>
        !Written(type).Any() && (typeof(ITuple).IsAssignableFrom(type.Type) || LostFields(type).Any())
            ? $"JSON writes each {type.Type} as {{}}, because its members are fields: use a record, or {IncludeFields}"
            : null;

    private static IEnumerable<FieldInfo> LostFields(JsonTypeInfo type) =>
        type
            .Type.GetFields(BindingFlags.Instance | BindingFlags.Public)
            .Where(field => !field.IsDefined(typeof(JsonIgnoreAttribute)) && !type.Properties.Any(each => NameOf(each) == field.Name));

    private static string? LostMember(JsonTypeInfo type)
    {
        if (LostFields(type).FirstOrDefault() is { } field)
            return $"JSON leaves out the field {type.Type}.{field.Name}: make it a property, mark it [JsonIgnore], or {IncludeFields}";
        return Written(type).FirstOrDefault(property => !IsRead(type, property) && HoldsState(type, property)) is { } lost
            ? $"JSON writes {type.Type}.{NameOf(lost)}, but does not read it back: give it a public setter or a constructor parameter, or mark it [JsonIgnore] if it is computed"
            : null;
    }

    private static bool IsRead(JsonTypeInfo type, JsonPropertyInfo property) =>
        property.Set is not null
        || property.AssociatedParameter is not null
        || (property.ObjectCreationHandling ?? type.PreferredPropertyObjectCreationHandling ?? type.Options.PreferredObjectCreationHandling)
            == JsonObjectCreationHandling.Populate;

    // Other members have the content of such a property, so nothing is lost with it.
    private static bool IsComputed(JsonTypeInfo type, JsonPropertyInfo property) =>
        !IsRead(type, property) && property.AttributeProvider is PropertyInfo { SetMethod: null } member && !HasField(member);

    // A get-only number or text is a constant, or is computed from other members.
    private static bool HoldsState(JsonTypeInfo type, JsonPropertyInfo property)
    {
        if (property.AttributeProvider is not PropertyInfo member)
            return false;
        if (member.SetMethod is not null && !IsSetOnlyByConstructor(type, member))
            return true;
        return property.Options.TryGetTypeInfo(member.PropertyType, out JsonTypeInfo? value)
            && (value.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary || Written(value).Any(IsSettable))
            && HasField(member);

        static bool IsSettable(JsonPropertyInfo inner) => inner is { Set: not null, AssociatedParameter: null };
    }

    // Reading runs the constructor again with its parameters. A method or another constructor might call the setter too.
    private static bool IsSetOnlyByConstructor(JsonTypeInfo type, PropertyInfo property) =>
        property.SetMethod!.IsPrivate
        && type.Properties.Any(static each => each.AssociatedParameter is not null)
        && property.DeclaringType!.GetConstructors(Hidden | BindingFlags.Public).Count(IsHandwritten) <= 1
        && !Array.Exists(
            property.DeclaringType.GetMethods(Hidden | BindingFlags.Public | BindingFlags.Static | BindingFlags.DeclaredOnly),
            static method => IsHandwritten(method) && MayChangeObject(method)
        );

    private static bool IsHandwritten(MethodBase method) => !method.IsDefined(typeof(CompilerGeneratedAttribute));

    // Explicit implementations of interfaces are private and virtual. Accessors and operators have special names.
    private static bool MayChangeObject(MethodInfo method) =>
        (!method.IsPrivate || method.IsVirtual)
        && !method.IsSpecialName
        && method.Name is not (nameof(ToString) or nameof(Equals) or nameof(GetHashCode) or nameof(IComparable.CompareTo));

    private static bool HasField(PropertyInfo property) =>
        Array.Exists(property.DeclaringType!.GetFields(Hidden), field => Backs(field, property));

    private static bool Backs(FieldInfo field, PropertyInfo property) =>
        field.Name == $"<{property.Name}>k__BackingField"
        || field.Name.TrimStart('_').Equals(property.Name, StringComparison.OrdinalIgnoreCase);

    private static string NameOf(JsonPropertyInfo property) => (property.AttributeProvider as MemberInfo)?.Name ?? property.Name;
}
