using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Moldau.Runtime;

/// <summary>
/// Sends or receives on many sockets with one system call, through Linux's io_uring. For small messages entering the kernel costs more than
/// the operation.
/// Every operation is non-blocking, so all are complete when the call returns and the kernel keeps no reference to the buffers. Used by one
/// thread.
/// </summary>
internal sealed unsafe partial class CallRing
{
    private const int Entries = TransportLimits.EventsPerWait;
    private const int SetupCall = 425,
        EnterCall = 426,
        GetEvents = 1,
        Interrupted = 4,
        Again = 11;
    private const uint RingsInOneMapping = 1;
    private const int ReadAndWrite = 3,
        SharedAndPopulated = 0x8001;
    private const long RingsAt = 0,
        SubmissionsAt = 0x10000000;

    private readonly SafeFileHandle handle;
    private readonly Submission* submissions;
    private readonly uint* submissionTail,
        completionHead,
        completionTail;
    private readonly Completion* completions;
    private readonly uint completionMask;

    private CallRing(SafeFileHandle handle, in Setup setup, byte* rings, Submission* submissions)
    {
        this.handle = handle;
        this.submissions = submissions;
        submissionTail = (uint*)(rings + setup.Submission.Tail);
        completionHead = (uint*)(rings + setup.Completion.Head);
        completionTail = (uint*)(rings + setup.Completion.Tail);
        completionMask = *(uint*)(rings + setup.Completion.Mask);
        completions = (Completion*)(rings + setup.Completion.Entries);
        uint* order = (uint*)(rings + setup.Submission.Order);
        for (uint i = 0; i < Entries; i++)
            order[i] = i;
    }

    /// <summary>
    /// Gets whether <see cref="Do"/> works. False after the first call that the system refuses, for example because of a seccomp filter.
    /// </summary>
    public bool IsUsable { get; private set; } = true;

    /// <summary>
    /// Creates a ring. Returns null where the system has no io_uring, forbids it (many containers), or has no sends and receives in it
    /// (Linux before 5.6).
    /// The operations are probed, because a seccomp filter can refuse each of them and cannot be queried.
    /// </summary>
    public static CallRing? TryCreate()
    {
        CallRing? ring = TryMap();
        if (ring is null || RingProbe.Passes(ring, SocketOperation.Send, SocketOperation.Receive))
            return ring;
        ring.handle.Dispose();
        return null;
    }

    private static CallRing? TryMap()
    {
        if (!Environment.Is64BitProcess)
            return null;
        Setup setup = default;
        int descriptor = (int)Create(SetupCall, Entries, ref setup);
        if (descriptor < 0)
            return null;
        var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        nint rings = -1,
            submissions = -1;
        if ((setup.Features & RingsInOneMapping) != 0)
        {
            nint bytes = (nint)
                Math.Max(
                    setup.Submission.Order + (setup.Submissions * sizeof(uint)),
                    setup.Completion.Entries + (setup.Completions * (uint)sizeof(Completion))
                );
            rings = Map(0, bytes, ReadAndWrite, SharedAndPopulated, handle, RingsAt);
            submissions = Map(0, (nint)setup.Submissions * sizeof(Submission), ReadAndWrite, SharedAndPopulated, handle, SubmissionsAt);
        }

        if (rings != -1 && submissions != -1)
            return new CallRing(handle, setup, (byte*)rings, (Submission*)submissions);
        handle.Dispose();
        return null;
    }

    /// <summary>
    /// Performs the operation for all calls, <see cref="Entries"/> at most, and sets <see cref="BatchedCall.Result"/> of each.
    /// </summary>
    public void Do(SocketOperation operation, ReadOnlySpan<BatchedCall> calls)
    {
        uint tail = *submissionTail;
        int pending = 0;
        for (int i = 0; i < calls.Length; i++)
        {
            if (!calls[i].TryHold())
                continue;
            submissions[tail++ % Entries] = new Submission
            {
                Operation = operation,
                Socket = (int)calls[i].Socket.DangerousGetHandle(),
                Address = calls[i].Address,
                Length = calls[i].Length,
                Flags = SocketCalls.DoNotWait | SocketCalls.NoSignal,
                Tag = i,
            };
            pending++;
        }

        Volatile.Write(ref *submissionTail, tail);
        int unsubmitted = pending;
        while (pending > 0)
        {
            int accepted = (int)Enter(EnterCall, handle, unsubmitted, 1, GetEvents, 0, 0);
            if (accepted < 0 && Marshal.GetLastPInvokeError() is not (Interrupted or Again))
            {
                // Operations that the kernel accepted before were complete when that call returned. The remaining connections use ordinary
                // calls.
                IsUsable = false;
                foreach (BatchedCall call in calls)
                    call.Abandon();
                return;
            }

            unsubmitted -= Math.Max(0, accepted);
            pending -= TakeCompletions(calls);
        }
    }

    private int TakeCompletions(ReadOnlySpan<BatchedCall> calls)
    {
        uint head = *completionHead,
            end = Volatile.Read(ref *completionTail);
        int count = (int)(end - head);
        for (; head != end; head++)
        {
            ref Completion completion = ref completions[head & completionMask];
            calls[(int)completion.Tag].Release(completion.Result);
        }

        Volatile.Write(ref *completionHead, head);
        return count;
    }

    // The C library has no wrappers for these two system calls.
    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static partial nint Create(nint call, nint entries, ref Setup setup);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static partial nint Enter(
        nint call,
        SafeFileHandle ring,
        nint submit,
        nint complete,
        nint flags,
        nint signals,
        nint signalBytes
    );

    [LibraryImport("libc", EntryPoint = "mmap")]
    private static partial nint Map(nint at, nint bytes, int protection, int flags, SafeFileHandle ring, long offset);

    // struct io_uring_params, io_sqring_offsets, io_cqring_offsets, io_uring_sqe, io_uring_cqe.
    private struct Setup
    {
        public uint Submissions,
            Completions,
            Flags,
            Processor,
            IdleTime,
            Features,
            Workers;
        public Reserved Unused;
        public SubmissionOffsets Submission;
        public CompletionOffsets Completion;
    }

    [InlineArray(3)]
    private struct Reserved
    {
        private uint first;
    }

    private struct SubmissionOffsets
    {
        public uint Head,
            Tail,
            Mask,
            Count,
            Flags,
            Dropped,
            Order,
            Unused;
        public ulong Address;
    }

    private struct CompletionOffsets
    {
        public uint Head,
            Tail,
            Mask,
            Count,
            Overflow,
            Entries,
            Flags,
            Unused;
        public ulong Address;
    }

    [StructLayout(LayoutKind.Explicit, Size = 64)]
    private struct Submission
    {
        [FieldOffset(0)]
        public SocketOperation Operation;

        [FieldOffset(4)]
        public int Socket;

        [FieldOffset(16)]
        public nint Address;

        [FieldOffset(24)]
        public int Length;

        [FieldOffset(28)]
        public int Flags;

        [FieldOffset(32)]
        public long Tag;
    }

    private struct Completion
    {
        public long Tag;
        public int Result;
        public uint Flags;
    }
}

/// <summary>Operation codes of io_uring (IORING_OP_SEND, IORING_OP_RECV).</summary>
internal enum SocketOperation : byte
{
    Send = 26,
    Receive = 27,
}
