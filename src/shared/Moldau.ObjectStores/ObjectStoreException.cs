namespace Moldau.ObjectStores;

/// <summary>The exception for a failure of an object store. Its message names the store, the key and what to do.</summary>
public sealed class ObjectStoreException(ObjectStoreFailure failure, string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>Gets the kind of failure.</summary>
    public ObjectStoreFailure Failure { get; } = failure;
}

/// <summary>Specifies the kind of a failure of an object store.</summary>
public enum ObjectStoreFailure
{
    /// <summary>The store cannot be reached, has failed, or has not answered in time.</summary>
    Unavailable,

    /// <summary>The store asks for fewer requests.</summary>
    Throttled,

    /// <summary>The object does not exist.</summary>
    NoSuchObject,

    /// <summary>The bucket, container or folder does not exist.</summary>
    NoSuchStore,

    /// <summary>The credentials are missing or wrong, or lack a permission.</summary>
    Denied,

    /// <summary>The request or the object is not valid, and repeating the request does not help.</summary>
    Invalid,

    /// <summary>The object is in an archive storage class, and cannot be read until it has been restored from there.</summary>
    Archived,
}
