namespace Moldau.Storage.Files;

/// <summary>
/// The exception for a read that would have to wait for the disk on a thread that may not. The read is repeated on another one.
/// </summary>
public sealed class ColdReadException() : Exception("the page cache does not have the data");
