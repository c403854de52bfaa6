namespace Moldau.Security.Tls;

/// <summary>
/// The exception for certificates, keys and settings of TLS that cannot be used. The message names the configuration key and says what to
/// do. It never contains a password.
/// </summary>
public sealed class TlsStoreException(string message, Exception? inner = null) : FormatException(message, inner);
