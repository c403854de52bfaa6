using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;

namespace Moldau.Streams.Formats;

/// <summary>A part of a type that its JSON does not have.</summary>
/// <param name="Owner">The type that has it.</param>
/// <param name="Member">The name under which the application can accept the loss.</param>
/// <param name="What">Its description.</param>
internal sealed record HiddenMember(Type Owner, string Member, string What);

/// <summary>
/// Finds what a type holds beyond its JSON: fields that no property reads back. The client has refused the types
/// whose public members JSON loses.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Trimmed)]
internal static class HiddenState
{
    private const string Trimmed = "A member that was trimmed is not reported.";
    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>Returns the fields that JSON loses, of a type and of its parts.</summary>
    /// <param name="type">The type.</param>
    /// <param name="parts">Gets all types that a value can contain.</param>
    public static List<HiddenMember> FieldsOf(Type type, HashSet<Type> parts)
    {
        if (!parts.Add(type) || type.IsEnum || type.IsDefined(typeof(JsonConverterAttribute)))
            return [];
        List<Type> inner = [.. type.GetCustomAttributes<JsonDerivedTypeAttribute>().Select(static derived => derived.DerivedType)];
        List<HiddenMember> hidden = [];
        if (type.HasElementType)
            inner.Add(type.GetElementType()!);
        else if (type.IsDefined(typeof(UnionAttribute)))
            inner.AddRange(
                type.GetConstructors().SelectMany(static each => each.GetParameters()).Select(static each => each.ParameterType)
            );
        else if (IsCollection(type) || IsKnownToJson(type))
            inner.AddRange(Levels(type).SelectMany(static level => level.GenericTypeArguments));

        // A collection of the application's own making keeps its items in its fields.
        if (!IsKnownToJson(type) && (!IsCollection(type) || Levels(type).Any(static level => IsFramework(level) && IsCollection(level))))
            Judge(type, hidden, inner);
        return [.. hidden, .. inner.SelectMany(part => FieldsOf(part, parts))];
    }

    /// <summary>Returns the fields of a type that are not marked as ignored, with the names of their members.</summary>
    public static IEnumerable<(FieldInfo Field, string Name)> StoredFields(Type type) =>
        from field in DataFields(type)
        where !IsIgnored(field) && !IsIgnored(PropertyOf(field))
        select (field, NameOf(field));

    /// <summary>Returns whether two names are those of one member, as a field, a property, a parameter or in JSON.</summary>
    public static bool AreAlike(string? first, string second) =>
        Plain(first ?? "").Equals(Plain(second), StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the names in JSON of the properties that have no setter.</summary>
    public static IEnumerable<string> GettersOf(Type type) =>
        from property in Levels(type).SelectMany(static level => level.GetProperties(Own))
        where !IsKnownToJson(type) && !IsCollection(type) && IsWritten(property) && !property.CanWrite
        select property.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? property.Name;

    /// <summary>Returns true for numbers, times, collections, tuples and JSON itself; not for a StringBuilder, for example.</summary>
    public static bool IsKnownToJson(Type type) =>
        type.HasElementType
        || IsFramework(type)
            && (
                type.IsValueType
                || type.IsGenericType
                || IsCollection(type)
                || type.IsAssignableTo(typeof(IFormattable))
                || type.Namespace!.StartsWith("System.Text.Json", StringComparison.Ordinal)
            );

    private static string Plain(string name) => name.Replace("_", "").Replace("-", "");

    private static void Judge(Type type, List<HiddenMember> hidden, List<Type> inner)
    {
        PropertyInfo[] written = [.. Levels(type).SelectMany(static level => level.GetProperties(Own)).Where(IsWritten)];
        FieldInfo[] fields = [.. DataFields(type).Where(field => !IsCollection(type) || !IsFramework(field.DeclaringType!))];

        // Without a converter in the options, the client would have refused such a type.
        if (written.Length == 0 && !Array.Exists(fields, IsWritten))
            return;

        // Each property with accessors of its own stands for one field of another name.
        List<PropertyInfo> unbacked =
        [
            .. written.Where(each => !IsCollection(type) && IsRead(each) && !Array.Exists(fields, field => PropertyOf(field) == each)),
        ];
        foreach (FieldInfo field in fields.OrderBy(field => !unbacked.Exists(each => each.PropertyType.IsAssignableFrom(field.FieldType))))
        {
            PropertyInfo? property = PropertyOf(field);
            if (IsIgnored(field) || IsIgnored(property))
                continue;
            MemberInfo? carrier = IsCollection(type) ? null : CarrierOf(field, property) ?? Claim(unbacked, field);
            if (carrier is null)
                hidden.Add(new(type, NameOf(field), $"the field {type}.{NameOf(field)}"));
            else if (!carrier.IsDefined(typeof(JsonConverterAttribute)))
                inner.Add((carrier as PropertyInfo)?.PropertyType ?? field.FieldType);
        }
    }

    /// <summary>Returns the member of the same name by which JSON writes a field and reads it back; null if there is none.</summary>
    private static MemberInfo? CarrierOf(FieldInfo field, PropertyInfo? property)
    {
        if (IsWritten(field))
            return !field.IsInitOnly || IsParameter(field) ? field : null;
        if (property is null)
            return IsBacking(field) ? field : null;

        return IsWritten(property) && (IsRead(property) || IsSetByClient(field, property)) ? property : null;
    }

    // The client sets the field of a get-only property if it has its name and type, and if JSON can create that type.
    private static bool IsSetByClient(FieldInfo field, PropertyInfo property) =>
        property.PropertyType is var type
        && type == field.FieldType
        && (IsBacking(field) || field.Name.TrimStart('_').Equals(property.Name, StringComparison.OrdinalIgnoreCase))
        && (
            type.IsValueType
            || IsCollection(type)
            || (type.GetConstructor(Type.EmptyTypes) is not null && Array.Exists(type.GetProperties(), static each => each.CanWrite))
        );

    private static PropertyInfo? Claim(List<PropertyInfo> unbacked, FieldInfo field)
    {
        PropertyInfo? property = unbacked.Find(each => each.PropertyType.IsAssignableFrom(field.FieldType)) ?? unbacked.FirstOrDefault();
        return property is not null && unbacked.Remove(property) ? property : null;
    }

    private static IEnumerable<Type> Levels(Type type) => type.BaseType is { } parent ? Levels(parent).Prepend(type) : [type];

    // Events and locks are no data.
    private static IEnumerable<FieldInfo> DataFields(Type type) =>
        Levels(type)
            .SelectMany(static level => level.GetFields(Own))
            .Where(static field => !field.FieldType.IsAssignableTo(typeof(Delegate)) && field.FieldType != typeof(Lock))
            .Where(static field => !(field is { IsInitOnly: true, IsPrivate: true } && field.FieldType == typeof(object)));

    // A field beside an automatic property of the same name is not that property's.
    private static PropertyInfo? PropertyOf(FieldInfo field) =>
        Array.Find(field.DeclaringType!.GetProperties(Own), each =>
            AreAlike(each.Name, NameOf(field))
            && (IsBacking(field) || field.DeclaringType.GetField($"<{each.Name}>k__BackingField", Own) is null)
        );

    // The compiler writes the name of a property or a captured parameter in angle brackets.
    private static string NameOf(FieldInfo field) => field.Name[0] == '<' ? field.Name[1..field.Name.LastIndexOf('>')] : field.Name;

    private static bool IsBacking(FieldInfo field) => field.Name.EndsWith("k__BackingField", StringComparison.Ordinal);

    private static bool IsWritten(FieldInfo field) => field.IsPublic || field.IsDefined(typeof(JsonIncludeAttribute));

    private static bool IsWritten(PropertyInfo property) =>
        property.GetIndexParameters().Length == 0
        && !IsIgnored(property)
        && (property.GetMethod?.IsPublic == true || property.IsDefined(typeof(JsonIncludeAttribute)));

    private static bool IsRead(PropertyInfo property) => property.CanWrite || IsParameter(property);

    private static bool IsParameter(MemberInfo member) =>
        member
            .DeclaringType!.GetConstructors(Own)
            .SelectMany(static constructor => constructor.GetParameters())
            .Any(parameter => AreAlike(parameter.Name, member.Name));

    private static bool IsIgnored(MemberInfo? member) =>
        member?.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition is JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenWriting;

    private static bool IsFramework(Type type) => type.Namespace?.Split('.')[0] is "System" or "Microsoft";

    private static bool IsCollection(Type type) => type.IsAssignableTo(typeof(IEnumerable));
}
