using System.Buffers.Binary;
using Moldau.Metadata.Control;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Controllers;

/// <summary>Provides the controller's random numbers from the scheduler.</summary>
internal sealed class ControllerRandom(IScheduler scheduler) : IControllerRandom
{
    public Uuid NewId() => RandomIds.Next(scheduler);

    public int Next(int exclusiveMax) =>
        (int)(BinaryPrimitives.ReadUInt64LittleEndian(RandomIds.Bytes(scheduler, sizeof(ulong))) % (ulong)exclusiveMax);
}
