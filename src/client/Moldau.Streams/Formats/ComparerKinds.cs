using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Moldau.Streams.Formats;

/// <summary>
/// Tells comparers apart. Their type is not enough: all results of <c>Comparer&lt;T&gt;.Create</c> have the same one, and a field may reverse
/// the order. Thread-safe.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Trimmed)]
internal static class ComparerKinds
{
    private const string Trimmed = "A field that was trimmed is not compared.";
    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    // A closure may contain its own delegate.
    private const int DepthMax = 8;

    private static readonly ConcurrentDictionary<Type, FieldInfo[]> Fields = new();

    /// <summary>Returns an object that is equal for comparers with the same code and the same settings.</summary>
    public static object Of(object comparer) => Of(comparer, 0)!;

    private static object? Of(object? part, int depth) =>
        part switch
        {
            null or IConvertible or StringComparer or CultureInfo or CompareInfo or MemberInfo => part,
            _ when depth == DepthMax => part.GetType(),
            Delegate function => (function.Method, Of(function.Target, depth + 1)),
            _ => WithFields(part, depth),
        };

    private static object WithFields(object part, int depth)
    {
        object kind = part.GetType();
        foreach (FieldInfo field in Fields.GetOrAdd(part.GetType(), SettingsOf))
            kind = (kind, Of(field.GetValue(part), depth + 1));
        return kind;
    }

    // Other objects that a comparer refers to, such as the state that it sorts by, differ from their copies in private fields.
    private static FieldInfo[] SettingsOf(Type type)
    {
        if (!type.IsDefined(typeof(CompilerGeneratedAttribute)) && !Array.Exists(type.GetInterfaces(), IsComparer))
            return [];
        List<FieldInfo> fields = [];
        for (Type? each = type; each is not null; each = each.BaseType)
            fields.AddRange(each.GetFields(Own));
        return [.. fields];
    }

    private static bool IsComparer(Type contract) =>
        contract.IsGenericType
        && (
            contract.GetGenericTypeDefinition() == typeof(IComparer<>) || contract.GetGenericTypeDefinition() == typeof(IEqualityComparer<>)
        );
}
