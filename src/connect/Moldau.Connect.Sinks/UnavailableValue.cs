using System.Security.Cryptography;
using System.Text;

namespace Moldau.Connect.Sinks;

/// <summary>Recognizes what Debezium's format has in place of a large (TOAST) value that an update has not changed.</summary>
internal sealed class UnavailableValue
{
    public const string Remedy = "Give the source table REPLICA IDENTITY FULL, so that its later changes have all values";

    private const string Key = "unavailable.value.placeholder";
    private const string HexPrefix = "hex:";

    private readonly byte[] bytes;
    private readonly string text;
    private readonly string hstore;
    private readonly string uuid;

    /// <exception cref="ConfigException">The placeholder is invalid.</exception>
    public UnavailableValue(ConnectConfig config)
    {
        bytes = Parse(config.GetString(Key));
        text = Encoding.UTF8.GetString(bytes);
        hstore = $"{{\"{text}\":\"{text}\"}}";
        // An array of UUIDs has the placeholder's UUID of version 3, without a namespace.
        byte[] hash = CryptographicOperations.HashData(HashAlgorithmName.MD5, bytes);
        hash[6] = (byte)((hash[6] & 0x0f) | 0x30);
        hash[8] = (byte)((hash[8] & 0x3f) | 0x80);
        uuid = new Guid(hash, bigEndian: true).ToString();
    }

    public static ConfigDef Config { get; } =
        new ConfigDef().Define(
            Key,
            ConfigType.String,
            "__debezium_unavailable_value",
            "The source's placeholder for a large value that has not changed. If it is empty, no value is taken for one."
        );

    public bool Matches(object? value) =>
        bytes.Length > 0
        && value switch
        {
            string given => given == text || given == hstore,
            // Testing these for the interfaces below is slow.
            int or long or double or bool or Instant or BigDecimal or Struct => false,
            byte[] given => given.AsSpan().SequenceEqual(bytes),
            IReadOnlyList<object?> and [var only] when uuid.Equals(only) || Matches(only) => true,
            IReadOnlyList<object?> numbers => numbers.Count == bytes.Length && numbers.Zip(bytes).All(IsSameByte),
            IReadOnlyDictionary<object, object?> map => map.Count == 1 && text.Equals(map.GetValueOrDefault(text)),
            _ => false,
        };

    private static bool IsSameByte((object? Number, byte Byte) pair) =>
        pair.Number is int or long && Convert.ToInt64(pair.Number, null) == (sbyte)pair.Byte;

    private static byte[] Parse(string setting)
    {
        if (!setting.StartsWith(HexPrefix, StringComparison.Ordinal))
            return Encoding.UTF8.GetBytes(setting);
        try
        {
            return Convert.FromHexString(setting.AsSpan(HexPrefix.Length));
        }
        catch (FormatException)
        {
            throw new ConfigException(Key, $"needs pairs of hexadecimal digits after {HexPrefix}");
        }
    }
}
