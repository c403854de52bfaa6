namespace Moldau.Security.Sasl;

/// <summary>Represents the client's side of one SASL exchange.</summary>
public interface ISaslClient
{
    /// <summary>Returns the next token for the server; null when the exchange is complete.</summary>
    /// <param name="challenge">The token of the server; empty in the first call.</param>
    /// <exception cref="SaslException">The server has sent an invalid token, or has not proven that it knows the user's
    /// credential.</exception>
    byte[]? Respond(ReadOnlySpan<byte> challenge);
}

/// <summary>The exception for SASL exchanges that the client ends. The message never contains a secret.</summary>
public sealed class SaslException(string message, Exception? inner = null) : Exception(message, inner);
