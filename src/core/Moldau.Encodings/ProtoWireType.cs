namespace Moldau.Encodings;

/// <summary>Defines how the bytes of a Protobuf field are encoded.</summary>
internal enum ProtoWireType
{
    Varint,
    Fixed64,
    Bytes,
    StartGroup,
    EndGroup,
    Fixed32,
}
