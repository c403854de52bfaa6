using System.Text;
using Moldau.Connect.Configuration;

namespace Moldau.Connect.Avro;

/// <summary>Represents the choices of Confluent's mapping between Connect's data model and Avro.</summary>
internal sealed class AvroOptions(ConnectConfig config)
{
    /// <summary>The namespace of the names and parameters that the mapping invents.</summary>
    public const string Package = "io.confluent.connect.avro";

    /// <summary>The name of the struct that stands for a union. It has an optional field for each branch.</summary>
    public const string Union = Package + ".Union";

    /// <summary>The parameter of a string that was an enum. Further parameters with this prefix list the symbols.</summary>
    public const string Enum = Package + ".Enum";

    public const string MapEntry = "MapEntry",
        UnnamedRecord = Package + ".ConnectDefault",
        RecordDoc = Package + ".record.doc",
        FieldDoc = Package + ".field.doc.",
        FieldDefault = Package + ".field.default",
        FixedSize = "connect.fixed.size",
        Precision = "connect.decimal.precision";

    /// <summary>The precision of a decimal whose schema names none.</summary>
    public const int DefaultPrecision = 64;

    public static readonly ConfigDef Config = new ConfigDef()
        .Define(
            "connect.meta.data",
            ConfigType.Boolean,
            "true",
            "Whether Avro schemas carry the names, versions, parameters and defaults of Connect's schemas."
        )
        .Define(
            "enhanced.avro.schema.support",
            ConfigType.Boolean,
            "false",
            "Whether enums are written as enums, and the branches of unions have full names."
        )
        .Define(
            "scrub.invalid.names",
            ConfigType.Boolean,
            "false",
            "Whether characters that Avro does not allow in names become underscores."
        )
        .Define(
            "ignore.default.for.nullables",
            ConfigType.Boolean,
            "true",
            "Whether the null of an optional field stays null, although the field has a default. Confluent's default is false."
        )
        .Refuse("generalized.sum.type.support", "false", "Unions become structs named io.confluent.connect.avro.Union.")
        .Refuse("discard.type.doc.default", "false", "Documentation is kept in the parameters of schemas.")
        .Refuse("allow.optional.map.keys", "false", "A map with optional keys is written as an array of entries.")
        .Ignore("The caches have fixed sizes.", "schemas.cache.config", "schemas.cache.size", "max.schemas.per.subject");

    private readonly bool scrubsNames = config.GetBoolean("scrub.invalid.names");

    public bool HasMetadata { get; } = config.GetBoolean("connect.meta.data");

    public bool IsEnhanced { get; } = config.GetBoolean("enhanced.avro.schema.support");

    public bool KeepsNull { get; init; } = config.GetBoolean("ignore.default.for.nullables");

    /// <summary>Returns a name without a namespace as it is written. Scrubbing encodes it as a URL would, and then replaces what Avro forbids.</summary>
    public string Scrub(string name)
    {
        if (!scrubsNames)
            return name;
        string scrubbed = string.Concat(Encoding.UTF8.GetBytes(name).Select(ScrubByte));
        return name is [var first, ..] && (char.IsAsciiLetter(first) || first == '_') ? scrubbed : "x" + scrubbed;
    }

    private static string ScrubByte(byte unit)
    {
        if (char.IsAsciiLetterOrDigit((char)unit))
            return $"{(char)unit}";
        return "_.-* "u8.Contains(unit) ? "_" : $"_{unit:X2}";
    }
}
