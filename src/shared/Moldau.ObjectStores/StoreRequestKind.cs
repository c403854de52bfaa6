namespace Moldau.ObjectStores;

/// <summary>Specifies the kind of a request to an object store.</summary>
public enum StoreRequestKind
{
    /// <summary>Writes a whole object.</summary>
    Put,

    /// <summary>Writes an object unless its key is taken.</summary>
    PutIfAbsent,

    /// <summary>Writes a part of an upload, or completes it.</summary>
    Upload,

    /// <summary>Reads a range.</summary>
    Read,

    /// <summary>Reads a whole object.</summary>
    Get,

    /// <summary>Lists objects.</summary>
    List,

    /// <summary>Deletes objects.</summary>
    Delete,

    /// <summary>Discards unfinished uploads.</summary>
    Abort,
}
