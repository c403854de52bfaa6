namespace Moldau.Security.Sasl;

/// <summary>
/// Represents the server's side of one SASL exchange. Ends with the first reply that accepts or refuses the client; a further call is a bug
/// of the caller.
/// </summary>
public interface ISaslServer
{
    /// <summary>Evaluates the next token of the client.</summary>
    SaslReply Evaluate(ReadOnlySpan<byte> token);
}
