using System.Text;

namespace Moldau.Connect.Postgres;

/// <summary>Represents the keys that decide the form of values.</summary>
internal sealed class ValueSettings(ConnectConfig config)
{
    private const string UnknownKey = "include.unknown.datatypes";
    private const string PlaceholderKey = "unavailable.value.placeholder";

    public DecimalMode Decimals { get; } = config.Mode<DecimalMode>("decimal.handling.mode");

    public int MoneyScale { get; } = config.GetInt("money.fraction.digits");

    public TimeMode Times { get; } = config.Mode<TimeMode>("time.precision.mode");

    public bool HasTextIntervals { get; } = config.GetString("interval.handling.mode") == "string";

    public BinaryMode Binary { get; } = config.Mode<BinaryMode>("binary.handling.mode");

    public bool HasHstoreMaps { get; } = config.GetString("hstore.handling.mode") == "map";

    public UnknownTypes Unknown { get; } = ReadUnknown(config);

    public ConversionFailure OnFailure { get; } = config.Mode<ConversionFailure>("event.converting.failure.handling.mode");

    public byte[] Placeholder { get; } = ParsePlaceholder(config.Renamed(PlaceholderKey, "toasted.value.placeholder"));

    /// <summary>Gets whether records have exactly the columns that Debezium gives them, which its key for unknown types asks for.</summary>
    public bool HasDebeziumsColumns => Unknown != UnknownTypes.Text;

    private static UnknownTypes ReadUnknown(ConnectConfig config)
    {
        if (!config.IsSet(UnknownKey))
            return UnknownTypes.Text;
        return config.GetBoolean(UnknownKey) ? UnknownTypes.Bytes : UnknownTypes.LeftOut;
    }

    private static byte[] ParsePlaceholder(string text)
    {
        try
        {
            return text.StartsWith("hex:", StringComparison.Ordinal) ? Convert.FromHexString(text.AsSpan(4)) : Encoding.UTF8.GetBytes(text);
        }
        catch (FormatException)
        {
            throw new ConfigException(PlaceholderKey, "needs pairs of hexadecimal digits after hex:");
        }
    }
}
