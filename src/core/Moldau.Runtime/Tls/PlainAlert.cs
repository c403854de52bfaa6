namespace Moldau.Runtime.Tls;

/// <summary>An alert in a TLS record that is not encrypted.</summary>
internal static class PlainAlert
{
    /// <summary>The size of the record.</summary>
    public const int Length = 7;

    /// <summary>The code of the alert for bytes that are not TLS.</summary>
    public const byte UnexpectedMessage = 10;

    private const byte Record = 21,
        Fatal = 2;

    /// <summary>Returns the record for a fatal alert.</summary>
    public static byte[] Write(byte code) => [Record, 3, 3, 0, 2, Fatal, code];

    /// <summary>Returns the name of an alert, as OpenSSL writes it; null if the bytes are something else.</summary>
    public static string? Read(ReadOnlySpan<byte> record) =>
        record is not [Record, 3, 3, 0, 2, Fatal, var code]
            ? null
            : code switch
            {
                42 => "bad certificate",
                45 => "certificate expired",
                48 => "unknown ca",
                116 => "certificate required",
                _ => $"alert {code}",
            };
}
