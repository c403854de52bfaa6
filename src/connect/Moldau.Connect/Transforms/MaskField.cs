using Moldau.Connect.Configuration;
using Moldau.Connect.Data;
using Moldau.Connect.Java;

namespace Moldau.Connect.Transforms;

/// <summary>Replaces the values of fields by the zero of their type, or by a given text or number. Nulls stay.</summary>
internal sealed class MaskField(ConnectConfig config)
{
    public static readonly ConfigDef Config = Transforming
        .KeysWithDefaults()
        .Require("fields", ConfigType.List, "The fields to mask.")
        .Define(
            "replacement",
            ConfigType.String,
            null,
            "The value for strings and numbers. Without it, they become empty or zero.",
            static text => text is "" ? "must not be empty" : null
        );

    private readonly IReadOnlyList<string> names = config.GetList("fields");
    private readonly string? replacement = config.GetStringOrNull("replacement");
    private readonly Func<Struct, Field, object?> read = config.FieldReader();

    public SchemaAndValue Change(SchemaAndValue data, ConnectRecord _)
    {
        if (data.Schema is null)
            return new(null, JavaMap.Copy(Transforming.AsMap(data.Value), MaskEntries));
        Struct content = Transforming.AsStruct(data.Value);
        return data with
        {
            Value = Transforming.Fill(content.Schema, field =>
                names.Contains(field.Name) ? Mask(read(content, field)) : read(content, field)
            ),
        };
    }

    private void MaskEntries(OrderedDictionary<object, object?> map)
    {
        OrderedDictionary<object, object?> masked = JavaMap.Linked();
        foreach (string name in names)
            masked[name] = Mask(map.GetValueOrDefault(name));
        // A field that the map lacks is added as null, in the order of Kafka's set of names.
        foreach ((object name, object? value) in JavaMap.Hashed(masked))
            map[name] = value;
    }

    private object? Mask(object? value) =>
        value switch
        {
            null => null,
            string => replacement ?? "",
            sbyte or short or int or long or float or double => JavaCast.ToNumber(Number(), SchemaCheck.TypeOf(value)!.Value),
            // Kafka leaves the scale at that of the replacement, with which no converter can write the value.
            BigDecimal number => Number().WithScale(number.Scale),
            bool when replacement is null => false,
            Instant when replacement is null => new Instant(0),
            IReadOnlyList<object?> when replacement is null => Array.Empty<object?>(),
            IReadOnlyDictionary<object, object?> when replacement is null => JavaMap.Linked(),
            _ => throw new DataException($"cannot mask {Transforming.Describe(value)}{(replacement is null ? "" : " with a replacement")}"),
        };

    private BigDecimal Number() =>
        BigDecimal.TryParse(replacement ?? "0", out BigDecimal number)
            ? number
            : throw new DataException($"cannot mask a number with '{replacement}'");
}
