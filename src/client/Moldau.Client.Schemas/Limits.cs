namespace Moldau.Client.Schemas;

/// <summary>Bounds what a registry can cost its clients.</summary>
internal static class Limits
{
    /// <summary>Schemas and ids in a cache. A topic has a handful; a full cache is cleared.</summary>
    public const int CachedSchemas = 10_000;

    /// <summary>Bytes of a response. Records of the registry have one megabyte by default.</summary>
    public const int ResponseBytes = 32 * 1024 * 1024;

    /// <summary>Schemas that one schema uses, directly or not.</summary>
    public const int References = 10_000;
}
