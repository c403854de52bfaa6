namespace Moldau.ObjectStores;

/// <summary>Represents the requests with which a store writes one object in parts. The first part begins the upload.</summary>
public interface IUploadParts
{
    /// <summary>Writes the next part. All but the last have the same size, and none is empty.</summary>
    Task AddAsync(ReadOnlyMemory<byte> part, CancellationToken cancellation);

    /// <summary>Makes the parts visible as the object. Returns false if it exists and may not be replaced.</summary>
    Task<bool> CommitAsync(bool replaces, CancellationToken cancellation);

    /// <summary>Removes the parts.</summary>
    Task DiscardAsync(CancellationToken cancellation);
}

/// <summary>Writes an object of one part with one request. Returns false if it exists and may not be replaced.</summary>
public delegate Task<bool> WholeWrite(ReadOnlyMemory<byte> content, bool replaces, CancellationToken cancellation);
