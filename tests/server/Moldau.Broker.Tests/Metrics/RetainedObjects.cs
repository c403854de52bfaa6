using System.Collections;
using System.Reflection;

namespace Moldau.Broker.Tests.Metrics;

/// <summary>Represents an object that can be reached.</summary>
/// <param name="Value">The object.</param>
/// <param name="Holder">The last field of a Moldau class on the way to it.</param>
/// <param name="Parent">The object that refers to it.</param>
internal sealed record Retained(object Value, string Holder, Retained? Parent)
{
    /// <summary>Gets the holders on the way from the root.</summary>
    public string Path => string.Join(" > ", Holders().Distinct());

    private IEnumerable<string> Holders() => (Parent?.Holders() ?? []).Append(Holder);
}

/// <summary>Finds the objects that can be reached from a root.</summary>
internal static class RetainedObjects
{
    /// <summary>Returns the objects.</summary>
    /// <param name="root">Where the search begins.</param>
    /// <param name="isLeftOut">Chooses the types that the search does not enter.</param>
    public static List<Retained> Of(object root, Func<Type, bool> isLeftOut)
    {
        List<Retained> found = [new(root, "", null)];
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance) { root };
        Dictionary<Type, FieldInfo[]> fields = [];
        for (int next = 0; next < found.Count; next++)
        {
            foreach ((object? child, string holder) in ChildrenOf(found[next].Value, found[next].Holder, fields))
            {
                if (child is not (null or MemberInfo or Thread) && !isLeftOut(child.GetType()) && seen.Add(child))
                    found.Add(new Retained(child, holder, found[next]));
            }
        }

        return [.. found.Where(static each => each.Value is not ValueType)];
    }

    private static IEnumerable<(object?, string)> ChildrenOf(object value, string holder, Dictionary<Type, FieldInfo[]> known)
    {
        Type type = value.GetType();
        if (type.IsArray)
            return HasReferences(type.GetElementType()!) ? ((IEnumerable)value).Cast<object?>().Select(each => (each, holder)) : [];
        if (!known.TryGetValue(type, out FieldInfo[]? fields))
            known[type] = fields = [.. FieldsOf(type).Where(static field => HasReferences(field.FieldType))];
        bool isOwn = !type.IsValueType && type.Namespace?.StartsWith("Moldau", StringComparison.Ordinal) == true;
        return fields.Select(field => (field.GetValue(value), isOwn ? $"{type.Name}.{field.Name}" : holder));
    }

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null
            ? []
            :
            [
                .. type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly),
                .. FieldsOf(type.BaseType),
            ];

    private static bool HasReferences(Type type) =>
        type is { IsPointer: false, IsFunctionPointer: false, IsPrimitive: false, IsEnum: false }
        && (!type.IsValueType || FieldsOf(type).Any(static field => HasReferences(field.FieldType)));
}
