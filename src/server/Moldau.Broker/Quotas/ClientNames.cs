using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Moldau.Security.Quotas;

namespace Moldau.Broker.Quotas;

/// <summary>
/// Bounds the names that clients choose, where one is kept for each client: limits on the number of clients do not limit the memory
/// otherwise, because a client id may have 32 KiB.
/// </summary>
internal static class ClientNames
{
    /// <summary>Returns a name for people: cut after <see cref="Limits.ClientNameLength"/>.</summary>
    public static string Cut(string name) => name.Length <= Limits.ClientNameLength ? name : name[..Limits.ClientNameLength];

    /// <summary>Returns the key under which clients are measured: with a hash instead of a long name.</summary>
    public static QuotaClient KeyOf(QuotaClient client) =>
        IsShort(client.User) && IsShort(client.ClientId) ? client : new QuotaClient(HashIfLong(client.User), HashIfLong(client.ClientId));

    private static bool IsShort(string? name) => name is null || name.Length <= Limits.ClientNameLength;

    private static string? HashIfLong(string? name) =>
        IsShort(name) ? name : Convert.ToHexString(SHA256.HashData(MemoryMarshal.AsBytes(name.AsSpan())));
}
