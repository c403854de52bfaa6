using System.Buffers;

namespace Moldau.Metadata.Configuration;

/// <summary>Checks host names and IP addresses in configuration values.</summary>
public static class HostNames
{
    // Kafka's set, which includes IPv6 addresses with their zones.
    private static readonly SearchValues<char> Allowed = SearchValues.Create(
        "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-%._:"
    );

    /// <summary>Returns whether a host has only characters that host names and IP addresses can have.</summary>
    public static bool IsValid(string host) => !host.AsSpan().ContainsAnyExcept(Allowed);
}
