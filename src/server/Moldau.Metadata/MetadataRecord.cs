using Moldau.Protocol.Messages;

namespace Moldau.Metadata;

/// <summary>
/// Represents a record of the metadata log: the message and the version at which it is written, which depends on <c>metadata.version</c>.
/// </summary>
public readonly record struct MetadataRecord(IMessage Message, short Version);
