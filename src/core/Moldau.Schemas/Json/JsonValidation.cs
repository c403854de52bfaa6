using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Moldau.Schemas.Text;

namespace Moldau.Schemas.Json;

/// <summary>
/// Checks JSON against a schema. A value is a reader at its first token, of which each check gets a copy, so that the usual keywords
/// allocate nothing.
/// </summary>
/// <param name="budget">Counts the work, which references and combinations can make exponential; null for no limit.</param>
internal readonly struct JsonValidation(SchemaBudget? budget)
{
    private const int StackChars = 128;

    /// <summary>The steps that a schema counts for, beside the bytes that it reads.</summary>
    private const int SchemaSteps = 8;

    /// <summary>Returns the first violation; null if the value is valid.</summary>
    /// <param name="schema">The schema.</param>
    /// <param name="value">The value.</param>
    /// <param name="evaluated">Gets the positions of the properties or items that a valid value has matched; null if nobody needs them.</param>
    public JsonViolation? Check(JsonConstraints schema, Utf8JsonReader value, HashSet<int>? evaluated = null)
    {
        SchemaLimits.CheckStack();
        budget?.Spend(SchemaSteps + (value.TokenType == JsonTokenType.Number ? value.ValueSpan.Length : 0));
        if (schema.IsFalse)
            return At(value, "is not allowed");
        if (schema.Types is { } types && !HasType(types, value))
            return At(value, "does not have the type", types);
        if (schema.Const is { } only && !IsAmong([only], value))
            return At(value, "is not the value of const");
        if (schema.Enum is { } choices && !IsAmong(choices, value))
            return At(value, "is not a value of enum");
        HashSet<int>? own = (evaluated ?? (object?)schema.UnevaluatedItems ?? schema.UnevaluatedProperties) is null ? null : [];
        JsonViolation? violation = CheckCombinations(schema, value, own)
            ?? value.TokenType switch
            {
                JsonTokenType.StartObject => CheckObject(schema, value, own),
                JsonTokenType.StartArray => CheckArray(schema, value, own),
                JsonTokenType.String or JsonTokenType.PropertyName => CheckString(schema, value),
                JsonTokenType.Number => CheckNumber(schema, value),
                _ => null,
            };
        if (violation is null)
            evaluated?.UnionWith(own!);
        return violation;
    }

    private JsonViolation? CheckCombinations(JsonConstraints schema, Utf8JsonReader value, HashSet<int>? evaluated)
    {
        foreach (JsonConstraints part in schema.All)
        {
            if (Check(part, value, evaluated) is { } violation)
                return violation;
        }

        if (schema.Any is { } any && CountMatches(any, value, evaluated, out JsonViolation? deepest) == 0)
            return deepest?.Position > value.TokenStartIndex ? deepest : At(value, "matches no schema of anyOf");
        if (schema.One is { } one && CountMatches(one, value, evaluated, out deepest) is not 1 and var matches)
            return matches == 0 && deepest?.Position > value.TokenStartIndex
                ? deepest
                : At(value, "does not match exactly one schema of oneOf");
        if (schema.Not is { } excluded && Check(excluded, value) is null)
            return At(value, "matches the schema of not");
        return schema.If is { } condition && (Check(condition, value, evaluated) is null ? schema.Then : schema.Else) is { } branch
            ? Check(branch, value, evaluated)
            : null;
    }

    private int CountMatches(JsonConstraints[] parts, Utf8JsonReader value, HashSet<int>? evaluated, out JsonViolation? deepest)
    {
        int matches = 0;
        deepest = null;
        foreach (JsonConstraints part in parts)
        {
            if (Check(part, value, evaluated) is not { } violation)
                matches++;
            else if (!(deepest?.Position >= violation.Position))
                deepest = violation;
        }

        return matches;
    }

    private JsonViolation? CheckObject(JsonConstraints schema, Utf8JsonReader value, HashSet<int>? evaluated)
    {
        foreach ((string property, JsonConstraints needs) in schema.Dependencies)
        {
            if (HasProperty(value, property) && Check(needs, value, evaluated) is { } violation)
                return violation;
        }

        Span<char> buffer = stackalloc char[StackChars];
        // Names may repeat, so that a count would not tell whether all required ones are there.
        Span<bool> present = schema.Required.Count <= StackChars ? stackalloc bool[schema.Required.Count] : new bool[schema.Required.Count];
        budget?.Spend(present.Length);
        int count = 0;
        for (Utf8JsonReader member = value; member.Read() && member.TokenType == JsonTokenType.PropertyName; Skip(ref member), count++)
        {
            ReadOnlySpan<char> name = member.ValueSpan.Length <= StackChars ? buffer[..member.CopyString(buffer)] : member.GetString();
            if (schema.PropertyNames is { } names && Check(names, member) is not null)
                return At(value, "has a name that propertyNames forbids:", name.ToString());
            budget?.Spend(name.Length);
            if (schema.Required.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out int place))
                present[place] = true;
            member.Read();
            if (CheckProperty(schema, name, count, member, evaluated) is { } violation)
                return violation;
        }

        foreach ((string name, int place) in schema.Required)
        {
            if (!present[place])
                return At(value, "lacks the required property", name);
        }

        return IsIn(count, schema.PropertyCount) ? null : At(value, "violates minProperties or maxProperties");
    }

    private JsonViolation? CheckProperty(
        JsonConstraints schema,
        scoped ReadOnlySpan<char> name,
        int position,
        Utf8JsonReader value,
        HashSet<int>? evaluated
    )
    {
        bool isKnown = schema.Properties.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out JsonConstraints? declared);
        JsonViolation? violation = isKnown ? Check(declared!, value) : null;
        foreach ((JsonTextPattern pattern, JsonConstraints matching) in schema.PatternProperties)
        {
            if (!pattern.IsMatch(name, budget))
                continue;
            isKnown = true;
            violation ??= Check(matching, value);
        }

        JsonConstraints? other = isKnown
            ? null
            : schema.MoreProperties ?? (evaluated?.Contains(position) == true ? null : schema.UnevaluatedProperties);
        if (isKnown || other is not null)
            evaluated?.Add(position);
        return other is null ? violation : Check(other, value);
    }

    private JsonViolation? CheckArray(JsonConstraints schema, Utf8JsonReader value, HashSet<int>? evaluated)
    {
        HashSet<JsonElement>? seen = schema.HasUniqueItems ? new(new JsonEquality(budget)) : null;
        int count = 0,
            contained = 0;
        for (Utf8JsonReader item = value; item.Read() && item.TokenType != JsonTokenType.EndArray; Skip(ref item), count++)
        {
            if (schema.Contains is { } wanted && Check(wanted, item) is null)
            {
                contained++;
                evaluated?.Add(count);
            }

            JsonConstraints? own =
                count < schema.FirstItems.Length
                    ? schema.FirstItems[count]
                    : schema.MoreItems ?? (evaluated?.Contains(count) == true ? null : schema.UnevaluatedItems);
            if (own is not null)
            {
                evaluated?.Add(count);
                if (Check(own, item) is { } violation)
                    return violation;
            }

            if (seen?.Add(ElementOf(item)) == false)
                return At(item, "violates uniqueItems");
        }

        return !IsIn(count, schema.ItemCount) ? At(value, "violates minItems or maxItems")
            : schema.Contains is not null && !IsIn(contained, schema.ContainsCount) ? At(value, "violates contains")
            : null;
    }

    private JsonViolation? CheckString(JsonConstraints schema, Utf8JsonReader value)
    {
        if (schema is { Pattern: null, Length: (0, long.MaxValue) })
            return null;
        budget?.Spend(value.ValueSpan.Length);
        char[] buffer = ArrayPool<char>.Shared.Rent(value.ValueSpan.Length);
        ReadOnlySpan<char> text = buffer.AsSpan(0, value.CopyString(buffer));
        int length = 0;
        foreach (Rune _ in text.EnumerateRunes())
            length++;
        bool matches = schema.Pattern?.IsMatch(text, budget) != false;
        ArrayPool<char>.Shared.Return(buffer);
        return !IsIn(length, schema.Length) ? At(value, "violates minLength or maxLength")
            : !matches ? At(value, "does not match the pattern", schema.Pattern!.Text)
            : null;
    }

    private static JsonViolation? CheckNumber(JsonConstraints schema, Utf8JsonReader value)
    {
        foreach ((string keyword, JsonElement limit, int sign, bool isExclusive) in schema.Bounds)
        {
            int order = Compare(value, limit);
            if (order == sign || (order == 0 && isExclusive))
                return At(value, "violates", keyword);
        }

        if (schema.MultipleOf is not { } factor)
            return null;
        bool isMultiple =
            value.TryGetDecimal(out decimal number) && factor.TryGetDecimal(out decimal exact) && exact != 0
                ? number % exact == 0
                : double.IsInteger(value.GetDouble() / factor.GetDouble());
        return isMultiple ? null : At(value, "violates multipleOf");
    }

    // A double cannot tell large integers apart, and a decimal cannot hold tiny and huge numbers.
    private static int Compare(Utf8JsonReader value, JsonElement other) =>
        Math.Sign(
            value.GetDouble().CompareTo(other.GetDouble()) is not 0 and var order ? order
            : value.TryGetDecimal(out decimal left) && other.TryGetDecimal(out decimal right) ? left.CompareTo(right)
            : 0
        );

    private static bool HasType(string[] types, Utf8JsonReader value)
    {
        string type = value.TokenType switch
        {
            JsonTokenType.StartObject => "object",
            JsonTokenType.StartArray => "array",
            JsonTokenType.Number => "number",
            JsonTokenType.True or JsonTokenType.False => "boolean",
            JsonTokenType.Null => "null",
            _ => "string",
        };
        return types.Contains(type) || (type == "number" && types.Contains("integer") && (value.TryGetInt64(out _) || IsWhole(value)));
    }

    // A double drops the fraction of a large number, and a decimal rounds a tiny one to 0.
    private static bool IsWhole(Utf8JsonReader number) =>
        double.IsInteger(number.GetDouble()) && (!number.TryGetDecimal(out decimal exact) || decimal.IsInteger(exact));

    private bool IsAmong(ReadOnlySpan<JsonElement> choices, Utf8JsonReader value)
    {
        foreach (JsonElement choice in choices)
        {
            ReadOnlySpan<byte> raw = JsonMarshal.GetRawUtf8Value(choice);
            budget?.Spend(1);
            bool isEqual = (choice.ValueKind, value.TokenType) switch
            {
                (JsonValueKind.String, JsonTokenType.String or JsonTokenType.PropertyName) => raw.Contains((byte)'\\')
                    ? value.ValueTextEquals(choice.GetString())
                    : value.ValueTextEquals(raw[1..^1]),
                (JsonValueKind.Number, JsonTokenType.Number) => Compare(value, choice) == 0,
                (_, JsonTokenType.StartObject or JsonTokenType.StartArray) => JsonElement.DeepEquals(choice, ElementOf(value)),
                (_, JsonTokenType.True or JsonTokenType.False or JsonTokenType.Null) => raw.SequenceEqual(value.ValueSpan),
                _ => false,
            };
            if (isEqual)
                return true;
        }

        return false;
    }

    private bool HasProperty(Utf8JsonReader value, string name)
    {
        for (; value.Read() && value.TokenType == JsonTokenType.PropertyName; Skip(ref value))
        {
            if (value.ValueTextEquals(name))
                return true;
        }

        return false;
    }

    private void Skip(ref Utf8JsonReader value)
    {
        long start = value.TokenStartIndex;
        value.Skip();
        budget?.Spend(value.BytesConsumed - start);
    }

    private JsonElement ElementOf(Utf8JsonReader value)
    {
        JsonElement element = JsonElement.ParseValue(ref value);
        budget?.Spend((long)SchemaSteps * JsonText.SizeOf(element));
        return element;
    }

    private static bool IsIn(long count, (long Min, long Max) range) => count >= range.Min && count <= range.Max;

    private static JsonViolation At(Utf8JsonReader value, string problem, object? detail = null) =>
        new(value.TokenStartIndex, problem, detail);
}

/// <summary>Represents why a value is invalid. Its text is made on demand, because the branches of a valid value fail too.</summary>
/// <param name="Position">Where the value begins in the text.</param>
/// <param name="Problem">What is wrong with it.</param>
/// <param name="Detail">A text or several that follow; null for none.</param>
internal readonly record struct JsonViolation(long Position, string Problem, object? Detail)
{
    /// <summary>Returns the path of the value and the problem. The value itself may be confidential.</summary>
    public string Describe(ReadOnlySpan<byte> json)
    {
        var path = new StringBuilder("$");
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = int.MaxValue });
        reader.Read();
        while (reader.TokenStartIndex < Position)
            path.Append(Descend(ref reader));
        string what = reader.TokenType == JsonTokenType.Null ? " is null, which" : "";
        return $"{path}{what} {Problem} {(Detail is string[] several ? string.Join(" or ", several) : Detail)}".TrimEnd();
    }

    // Moves from the start of an object or array to its part that contains the position.
    private string Descend(ref Utf8JsonReader reader)
    {
        for (int index = 0; ; index++)
        {
            reader.Read();
            string step = reader.TokenType == JsonTokenType.PropertyName ? $".{reader.GetString()}" : $"[{index}]";
            if (reader.TokenType == JsonTokenType.PropertyName)
                reader.Read();
            Utf8JsonReader end = reader;
            end.Skip();
            if (end.BytesConsumed > Position)
                return step;
            reader = end;
        }
    }
}
