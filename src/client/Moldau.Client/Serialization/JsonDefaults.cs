using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Moldau.Client.Serialization;

/// <summary>
/// Finds the members for which System.Text.Json invents a 0 or a null if the JSON lacks them. A type declares that a member may be missing,
/// as in records from before it was added, by making it nullable, giving it a default, or omitting its default when it is written.
/// </summary>
internal static class JsonDefaults
{
    /// <summary>Makes the members of a type required that may not be missing. For metadata that is only read with.</summary>
    public static void RequireOthers(JsonTypeInfo type)
    {
        if (type.Options.DefaultIgnoreCondition == JsonIgnoreCondition.WhenWritingDefault)
            return;
        Lazy<object?> empty = new(() => type.CreateObject?.Invoke());
        foreach (JsonPropertyInfo property in type.Properties)
        {
            if (property is { Get: not null, ShouldSerialize: null, IsExtensionData: false } && IsInvented(property, empty))
            {
                // A required member needs a setter, although its constructor gets the value.
                property.Set ??= static (_, _) => { };
                property.IsRequired = true;
            }
        }
    }

    private static bool IsInvented(JsonPropertyInfo property, Lazy<object?> empty)
    {
        // Generated code also passes init-only properties this way, which overwrites their initializers.
        if (property.AssociatedParameter is { } parameter)
            return !parameter.HasDefaultValue && !(parameter.IsMemberInitializer ? property.IsSetNullable : parameter.IsNullable);
        if (property.Set is null || property.IsSetNullable || property.IsGetNullable)
            return false;
        try
        {
            return empty.Value is { } created && Equals(property.Get!(created), JsonLosses.DefaultOf(property.PropertyType));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // A getter that refuses to return an unset value invents none.
            return false;
        }
    }
}
