using System.Runtime.InteropServices;

namespace Moldau.Output;

/// <summary>Checks the state of standard output.</summary>
internal static partial class StandardOutput
{
    private const int Descriptor = 1;

    // POLLERR and POLLHUP.
    private const short Error = 8,
        HungUp = 16;

    /// <summary>
    /// Gets whether a reader still has the other end of the pipe open. Lets a command that waits for records exit when the reader does,
    /// instead of at the next write. Always true on Windows, and when standard output is a terminal.
    /// </summary>
    public static bool IsOpen
    {
        get
        {
            if (OperatingSystem.IsWindows() || !Console.IsOutputRedirected)
                return true;
            var output = new PollDescriptor { Descriptor = Descriptor };
            return Poll(ref output, 1, 0) <= 0 || (output.ReturnedEvents & (Error | HungUp)) == 0;
        }
    }

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(ref PollDescriptor descriptors, nuint count, int timeoutMs);

    // struct pollfd.
    private struct PollDescriptor
    {
        public int Descriptor;
        public short RequestedEvents;
        public short ReturnedEvents;
    }
}
