namespace Moldau.ObjectStores;

/// <summary>The exception for a URL or a key that describes no store. It never quotes a value that could hold a secret.</summary>
/// <param name="key">The key, without the prefix that it has in a node's file; null for the URL.</param>
/// <param name="reason">What is wrong, and what to do.</param>
public sealed class StoreSettingException(string? key, string reason) : Exception($"{key ?? "the URL of the object store"}: {reason}")
{
    /// <summary>Gets the key; null for the URL.</summary>
    public string? Key => key;

    /// <summary>Gets what is wrong.</summary>
    public string Reason => reason;
}
