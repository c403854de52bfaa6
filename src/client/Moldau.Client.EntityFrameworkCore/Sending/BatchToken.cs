namespace Moldau.Client.EntityFrameworkCore.Sending;

/// <summary>
/// Reads and changes the random token of a batch. Its UUID version is inverted while the relay uses its <see cref="SpareId"/>, but only in
/// the database. A relay that does not know the spare id, and would not fence it, therefore finds a mismatch and sends nothing.
/// </summary>
internal static class BatchToken
{
    private const int VersionByte = 6;

    public static bool IsSpare(Guid token) => token.Version >= 8;

    /// <summary>Returns the same token for the other transactional id.</summary>
    public static Guid Switched(Guid token)
    {
        byte[] bytes = token.ToByteArray(bigEndian: true);
        bytes[VersionByte] ^= 0xF0;
        return new Guid(bytes, bigEndian: true);
    }

    /// <summary>Returns a token as the progress in Kafka has it.</summary>
    public static Guid Plain(Guid token) => Like(Guid.Empty, token);

    /// <summary>Returns a token for the transactional id of another token.</summary>
    public static Guid Like(Guid other, Guid token) => IsSpare(other) == IsSpare(token) ? token : Switched(token);
}
