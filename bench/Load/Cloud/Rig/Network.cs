using System.Buffers;

namespace Moldau.Load.Cloud.Rig;

/// <summary>
/// Carries IP packets between the TUN devices of hosts, after a delay. TCP is the kernel's own, so windows and socket buffers have their
/// real effect. The last host is that of the clients.
/// </summary>
internal sealed class Network : IDisposable
{
    // With virtio's header before each packet, the kernel hands over 64 KiB at a time and leaves out the checksums.
    private const int VirtioHeaderBytes = 10,
        IpHeaderBytes = 20,
        PacketBytesMax = VirtioHeaderBytes + 65_536;

    private readonly PriorityQueue<(int Device, byte[] Bytes, int Length), double> travelling = new();
    private readonly ArrayPool<byte> buffers = ArrayPool<byte>.Create(PacketBytesMax, maxArraysPerBucket: 1024);
    private readonly Linux.Readable[] devices;
    private readonly Thread thread;
    private volatile float nodesMs,
        clientsMs;
    private volatile bool isDisposed;

    private Network(int[] descriptors)
    {
        devices = [.. descriptors.Select(static each => new Linux.Readable(each))];
        thread = Linux.StartDevice("network", Carry);
    }

    public static async Task<Network> ConnectAsync(IEnumerable<Host> hosts) => new(await Task.WhenAll(hosts.Select(PlugAsync)));

    /// <summary>Sets the round-trip times between two nodes, and between a node and the clients.</summary>
    public void SetRoundTrips(double betweenNodesMs, double toClientsMs) =>
        (nodesMs, clientsMs) = ((float)betweenNodesMs, (float)toClientsMs);

    public void Dispose()
    {
        isDisposed = true;
        thread.Join();
        foreach (Linux.Readable device in devices)
            Linux.Close(device.Descriptor);
    }

    private static async Task<int> PlugAsync(Host host)
    {
        int device = await host.CallAsync(CreateDevice);
        await host.RunAsync("ip", "link", "set", "lo", "up");
        await host.RunAsync("ip", "link", "set", "eth0", "mtu", "9001", "txqueuelen", "10000", "up");
        await host.RunAsync("ip", "address", "add", $"{host.Address}/32", "dev", "eth0");
        await host.RunAsync("ip", "route", "add", $"{Host.Subnet}.0/24", "dev", "eth0", "congctl", "cubic");
        return device;
    }

    private static int CreateDevice()
    {
        const uint SetInterface = 0x400454CA,
            SetOffload = 0x400454D0;
        const int Tun = 1,
            NoPacketInformation = 0x1000,
            VirtioHeader = 0x4000,
            Checksums = 1,
            Segmentation = 2;
        int device = Linux.OpenDevice("/dev/net/tun");
        Span<byte> request = new byte[40];
        "eth0"u8.CopyTo(request);
        BitConverter.GetBytes((short)(Tun | NoPacketInformation | VirtioHeader)).CopyTo(request[16..]);
        Linux.Check(Linux.Control(device, SetInterface, request), "create a TUN device");
        Linux.Check(Linux.Control(device, SetOffload, Checksums | Segmentation), "enable offloads of a TUN device");
        return device;
    }

    private void Carry()
    {
        while (!isDisposed)
        {
            if (!Linux.Wait(devices, DeliverDue()))
                continue;
            for (int from = 0; from < devices.Length; from++)
                if (devices[from].Happened != 0)
                    Collect(from);
        }
    }

    /// <returns>When the next packet arrives.</returns>
    private double DeliverDue()
    {
        while (travelling.TryPeek(out var packet, out double arrival))
        {
            if (arrival > Linux.Now)
                return arrival;
            // TCP repeats a packet that the device refuses.
            _ = Linux.Write(packet.Device, packet.Bytes, packet.Length);
            buffers.Return(travelling.Dequeue().Bytes);
        }

        return double.PositiveInfinity;
    }

    private void Collect(int from)
    {
        byte[] bytes = buffers.Rent(PacketBytesMax);
        int length = (int)Linux.Read(devices[from].Descriptor, bytes, bytes.Length);
        ReadOnlySpan<byte> header = bytes.AsSpan(VirtioHeaderBytes, IpHeaderBytes);
        (int version, int to) = (header[0] >> 4, header[^1] - 1);
        if (length < VirtioHeaderBytes + IpHeaderBytes || version != 4 || (uint)to >= devices.Length)
        {
            buffers.Return(bytes);
            return;
        }

        double roundTripMs = Math.Max(from, to) == devices.Length - 1 ? clientsMs : nodesMs;
        travelling.Enqueue((devices[to].Descriptor, bytes, length), Linux.Now + roundTripMs / 2000);
    }
}
