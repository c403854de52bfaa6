namespace Moldau.ObjectStores;

/// <summary>Specifies the kind of a store.</summary>
public enum StoreKind
{
    /// <summary>A folder, also on NFS.</summary>
    Directory,

    /// <summary>Amazon S3, or a service with its API.</summary>
    S3,

    /// <summary>Azure Blob Storage.</summary>
    Azure,

    /// <summary>HDFS, through WebHDFS.</summary>
    Hdfs,
}
