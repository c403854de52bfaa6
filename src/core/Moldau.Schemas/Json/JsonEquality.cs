using System.Text.Json;
using Moldau.Schemas.Text;

namespace Moldau.Schemas.Json;

/// <summary>Compares values as JSON Schema does: numbers by their exact value, and objects whatever the order of their properties.</summary>
/// <param name="budget">Counts the comparisons, because many numbers can have one hash code; null for no limit.</param>
internal sealed class JsonEquality(SchemaBudget? budget) : IEqualityComparer<JsonElement>
{
    /// <inheritdoc/>
    public bool Equals(JsonElement x, JsonElement y)
    {
        budget?.Spend(JsonText.SizeOf(x));
        return JsonElement.DeepEquals(x, y);
    }

    /// <inheritdoc/>
    public int GetHashCode(JsonElement obj)
    {
        SchemaLimits.CheckStack();
        return obj.ValueKind switch
        {
            JsonValueKind.Number => HashCode.Combine(obj.GetDouble()),
            JsonValueKind.String => HashCode.Combine(obj.GetString()),
            JsonValueKind.Array => obj.EnumerateArray().Aggregate(0, (hash, item) => HashCode.Combine(hash, GetHashCode(item))),
            JsonValueKind.Object => obj.EnumerateObject()
                .Aggregate(0, (hash, each) => hash ^ HashCode.Combine(each.Name, GetHashCode(each.Value))),
            _ => (int)obj.ValueKind,
        };
    }
}
