namespace Moldau.ObjectStores;

/// <summary>Represents the requests with which a store writes one object in parts. The first part begins the upload.</summary>
public interface IUploadParts
{
    /// <summary>Writes the next part. All but the last have the same size, and none is empty.</summary>
    Task AddAsync(ReadOnlyMemory<byte> part, CancellationToken cancellation);

    /// <summary>Makes the parts visible as the object.</summary>
    Task CommitAsync(CancellationToken cancellation);

    /// <summary>Removes the parts.</summary>
    Task DiscardAsync(CancellationToken cancellation);
}
