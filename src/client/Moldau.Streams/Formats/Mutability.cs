using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Moldau.Streams.Formats;

/// <summary>Tells whether a value can be changed through another reference to it, or to one of its parts.</summary>
[UnconditionalSuppressMessage(
    "Trimming",
    "IL2075",
    Justification = "Trimming removes only fields that nothing uses. Native code is not inspected."
)]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "As for IL2075.")]
internal static class Mutability
{
    private const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>Returns false only if it certainly cannot.</summary>
    public static bool Of<T>() =>
        RuntimeHelpers.IsReferenceOrContainsReferences<T>()
        && typeof(T) != typeof(string)
        && (!RuntimeFeature.IsDynamicCodeSupported || Of(typeof(T), []));

    private static bool Of(Type type, HashSet<Type> seen)
    {
        if (type.IsPrimitive || type.IsEnum || type == typeof(string) || !seen.Add(type))
            return false;
        if (type.IsArray || type.IsAbstract || type == typeof(object))
            return true;
        for (Type? level = type; level is not null; level = level.BaseType)
        {
            if (Array.Exists(level.GetFields(OwnFields), field => (!type.IsValueType && !field.IsInitOnly) || Of(field.FieldType, seen)))
                return true;
        }

        return false;
    }
}
