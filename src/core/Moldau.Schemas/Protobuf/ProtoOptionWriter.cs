using System.Globalization;
using Moldau.Encodings;

namespace Moldau.Schemas.Protobuf;

/// <summary>
/// Writes the options of a descriptor. Those that nothing declares have no number, and are left out, as are values of a wrong type.
/// </summary>
internal sealed class ProtoOptionWriter(ProtoTypeTable types)
{
    // The options of a statement with many ranges are written for each of them.
    private readonly SchemaBudget steps = new(SchemaLimits.ExpandedCharsMax, "the options of the descriptor take", "steps");

    /// <summary>Returns the options; null if there are none.</summary>
    /// <param name="kind">What has the options, such as <c>Field</c>.</param>
    public ProtoOutput? Write(List<ProtoOption> options, string kind, string scope)
    {
        if (options.Count == 0)
            return null;
        ProtoOutput output = new();
        foreach (ProtoOption option in options)
            Add(output, ProtoKnownFiles.FindStandard($"{kind}Options"), option, scope);
        return output.Bytes.Count == 0 ? null : output;
    }

    private void Add(ProtoOutput output, ProtoType type, ProtoOption option, string scope) =>
        Add(output, option.IsExtension ? types.FindExtension(option.Name, scope) : type.FindField(option.Name), option.Value, scope);

    private void Add(ProtoOutput output, ProtoMember? member, ProtoValue value, string scope)
    {
        steps.Spend(SchemaLimits.PairSteps + value.Text.Length);
        if (member is null)
            return;
        if (value.Kind == ProtoValueKind.List)
            value.Items.ForEach(item => Add(output, member, item, scope));
        else if (member.Type is not { Message: not null } type)
            AddScalar(output, member, value);
        else if (!member.IsGroup)
            output.AddPart(member.Field.Number, WriteMessage(type, value, scope));
        else
            output.AddGroup(member.Field.Number, WriteMessage(type, value, scope));
    }

    private ProtoOutput WriteMessage(ProtoType type, ProtoValue value, string scope)
    {
        ProtoOutput output = new();
        if (value.Part is { } part)
            Add(output, type, part, scope);
        foreach ((string key, ProtoValue content) in value.Entries)
        {
            // [type.googleapis.com/shop.Order] { ... } is an Any.
            if (key.LastIndexOf('/') is > 0 and var slash && key.EndsWith(']') && types.Get(key[(slash + 1)..^1]) is { } packed)
                output.AddText(1, key[1..^1]).AddPart(2, WriteMessage(packed, content, scope));
            else
                Add(output, types.FindKey(type, key), content, scope);
        }

        return output;
    }

    private static void AddScalar(ProtoOutput output, ProtoMember member, ProtoValue value)
    {
        (int number, string text) = (member.Field.Number, value.Text);
        long? integer = member.Type?.FindConstant(text) ?? (long?)ProtoTokenizer.ParseInteger(text);
        _ = (member.Field.Type, integer) switch
        {
            ("string" or "bytes", _) => output.AddText(number, value.Kind == ProtoValueKind.Text ? text : null),
            ("bool", _) => output.AddNumber(number, text is "true" or "True" or "t" or "1" ? 1 : 0),
            ("float", _) when ParseReal(text) is { } real => output.AddFixed(number, BitConverter.SingleToInt32Bits((float)real), 4),
            ("double", _) when ParseReal(text) is { } real => output.AddFixed(number, BitConverter.DoubleToInt64Bits(real), 8),
            ("fixed32" or "sfixed32", { } whole) => output.AddFixed(number, whole, 4),
            ("fixed64" or "sfixed64", { } whole) => output.AddFixed(number, whole, 8),
            ("sint32" or "sint64", { } whole) => output.AddNumber(number, (long)ZigZag.Encode(whole)),
            _ => output.AddNumber(number, integer),
        };
    }

    private static double? ParseReal(string text) =>
        text.ToLowerInvariant() switch
        {
            "inf" or "infinity" => double.PositiveInfinity,
            "-inf" or "-infinity" => double.NegativeInfinity,
            "nan" or "-nan" => double.NaN,
            _ when ProtoTokenizer.ParseInteger(text) is { } whole => (double)whole,
            var other => double.TryParse(other.TrimEnd('f'), NumberStyles.Float, CultureInfo.InvariantCulture, out double real)
                ? real
                : null,
        };
}
