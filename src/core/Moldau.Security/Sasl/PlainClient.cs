using System.Text;

namespace Moldau.Security.Sasl;

/// <summary>The client's side of PLAIN.</summary>
public sealed class PlainClient(string user, string password) : ISaslClient
{
    private bool isSent;

    /// <inheritdoc/>
    public byte[]? Respond(ReadOnlySpan<byte> challenge)
    {
        if (isSent)
            return null;
        isSent = true;
        return Encoding.UTF8.GetBytes($"\0{user}\0{password}");
    }
}
