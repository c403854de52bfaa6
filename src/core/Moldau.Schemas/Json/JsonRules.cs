using System.Numerics;
using System.Text.Json;
using Moldau.Schemas.Text;

namespace Moldau.Schemas.Json;

/// <summary>
/// Represents what a JSON schema demands of a value. A schema with keywords for several types demands several things, which are combined as
/// in <c>allOf</c>. Only what matters for compatibility is kept.
/// </summary>
internal abstract class JsonRules
{
    /// <summary>Gets whether the schema has a default value.</summary>
    public bool HasDefault { get; set; }

    /// <summary>Gets the type of Kafka Connect for which the schema was generated.</summary>
    public string? ConnectType { get; set; }

    /// <summary>Gets the steps that a comparison takes for these rules, without the schemas inside them.</summary>
    public virtual long Size => 0;

    protected static long SizeOf(IEnumerable<string> texts) => texts.Sum(static text => 1L + (text.Length / 16));
}

/// <summary>Defines the rules that have no details.</summary>
internal enum JsonRuleKind
{
    Anything,
    Nothing,
    Boolean,
    Null,
    Conditional,
}

internal sealed class SimpleRules(JsonRuleKind kind) : JsonRules
{
    public JsonRuleKind Kind => kind;
}

internal sealed class StringRules : JsonRules
{
    public BigInteger? LengthMax { get; init; }
    public BigInteger? LengthMin { get; init; }
    public string? Pattern { get; init; }
    public override long Size => (Pattern?.Length ?? 0) / 16;
}

internal sealed class NumberRules : JsonRules
{
    public bool IsInteger { get; init; }
    public double? Max { get; init; }
    public double? Min { get; init; }
    public double? ExclusiveMax { get; init; }
    public double? ExclusiveMin { get; init; }
    public decimal? MultipleOf { get; init; }
}

internal sealed class ArrayRules : JsonRules
{
    /// <summary>Gets the schema of all items; null if there is none, or one for each place.</summary>
    public JsonRules? AllItems { get; init; }
    public IReadOnlyList<JsonRules> Items { get; init; } = [];
    public bool PermitsMore { get; init; } = true;
    public JsonRules? MoreItems { get; init; }
    public JsonRules? Unevaluated { get; init; }
    public BigInteger? CountMax { get; init; }
    public BigInteger? CountMin { get; init; }
    public BigInteger? ContainsMax { get; init; }
    public BigInteger? ContainsMin { get; init; }
    public bool AreUnique { get; init; }
    public override long Size => Items.Count;
}

internal sealed class ObjectRules : JsonRules
{
    public OrderedDictionary<string, JsonRules> Properties { get; init; } = [];
    public HashSet<string> Required { get; init; } = [];
    public OrderedDictionary<string, JsonRules> Patterns { get; init; } = [];
    public bool PermitsMore { get; init; } = true;
    public JsonRules? MoreProperties { get; init; }
    public JsonRules? Unevaluated { get; init; }
    public OrderedDictionary<string, HashSet<string>> RequiredWith { get; init; } = [];
    public OrderedDictionary<string, JsonRules> RulesWith { get; init; } = [];
    public BigInteger? CountMax { get; init; }
    public BigInteger? CountMin { get; init; }
    public override long Size =>
        SizeOf(Properties.Keys) + SizeOf(RulesWith.Keys) + SizeOf(RequiredWith.Keys) + RequiredWith.Values.Sum(SizeOf);
}

/// <param name="values">The values as sorted JSON.</param>
internal sealed class EnumRules(HashSet<string> values) : JsonRules
{
    public HashSet<string> Values => values;
    public override long Size => SizeOf(values);
}

internal sealed class ConstRules(JsonElement value) : JsonRules
{
    public JsonElement Value => value;
    public override long Size => JsonText.SizeOf(value) / 4;
}

internal sealed class NotRules(JsonRules excluded) : JsonRules
{
    public JsonRules Excluded => excluded;
}

/// <summary>Defines how many of several schemas a value must match.</summary>
internal enum JsonCriterion
{
    All,
    Any,
    One,
}

internal sealed class CombinedRules(JsonCriterion criterion, IReadOnlyList<JsonRules> parts) : JsonRules
{
    public JsonCriterion Criterion => criterion;
    public IReadOnlyList<JsonRules> Parts => parts;
}

/// <summary>Stands for a schema somewhere else, which may contain this one.</summary>
internal sealed class ReferenceRules : JsonRules
{
    public JsonRules Target { get; set; } = null!;
}
