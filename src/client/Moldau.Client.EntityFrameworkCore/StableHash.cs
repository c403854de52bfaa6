using System.IO.Hashing;
using System.Security.Cryptography;
using System.Text;
using Moldau.Protocol.Batches;

namespace Moldau.Client.EntityFrameworkCore;

/// <summary>Computes the hashes that are stored in the tables, and so must never change.</summary>
internal static class StableHash
{
    /// <summary>Returns 64 bits for a text and the bytes of a key and a value.</summary>
    public static long Of(FormattableString text, NullableBytes key = default, NullableBytes value = default)
    {
        // Each part seeds the next, so that moving bytes from one part to another changes the hash.
        ulong hash = XxHash3.HashToUInt64(BytesOf(text));
        hash = XxHash3.HashToUInt64(key.Span, (long)hash);
        return (long)XxHash3.HashToUInt64(value.Span, (long)hash);
    }

    /// <summary>Returns 128 bits, for ids that other parties choose and of which a table has millions.</summary>
    public static Guid WideOf(FormattableString text) => new(SHA256.HashData(BytesOf(text)).AsSpan(0, 16));

    private static byte[] BytesOf(FormattableString text) => Encoding.UTF8.GetBytes(FormattableString.Invariant(text));
}
