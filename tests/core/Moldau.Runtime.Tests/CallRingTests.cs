using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;

namespace Moldau.Runtime.Tests;

/// <summary>Systems that let a process create an io_uring but refuse to use it.</summary>
public sealed class CallRingTests
{
    [Fact]
    public void A_ring_whose_enter_call_is_refused_is_not_used() =>
        OnSeparateThread(() =>
        {
            SystemCallFilter.RefuseIoUringEnter();
            Assert.Null(CallRing.TryCreate());
        });

    [Fact]
    public void After_a_later_refusal_each_connection_uses_ordinary_calls() =>
        OnSeparateThread(() =>
        {
            CallRing? ring = CallRing.TryCreate();
            Assert.SkipWhen(ring is null, "needs io_uring");
            SystemCallFilter.RefuseIoUringEnter();
            Assert.False(RingProbe.Passes(ring, SocketOperation.Send, SocketOperation.Receive));
            Assert.False(ring.IsUsable);
            var calls = new CallBatch(ring, SocketOperation.Send);
            calls.Open();
            Assert.Equal(-1, calls.TryAdd(null!));
        });

    // Linux 5.4 has io_uring without sends and receives. An operation that no Linux knows has the same result.
    [Fact]
    public void A_ring_without_sends_or_receives_is_not_used()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs io_uring");
        CallRing? ring = CallRing.TryCreate();
        Assert.SkipWhen(ring is null, "needs io_uring");
        const SocketOperation Unknown = (SocketOperation)255;
        Assert.True(RingProbe.Passes(ring, SocketOperation.Send, SocketOperation.Receive));
        Assert.False(RingProbe.Passes(ring, Unknown, SocketOperation.Receive));
        Assert.False(RingProbe.Passes(ring, SocketOperation.Send, Unknown));
    }

    // A seccomp filter applies to its thread and ends with it.
    private static void OnSeparateThread(Action test)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs seccomp");
        Exception? failure = null;
        var thread = new Thread(() =>
        {
            try
            {
                test();
            }
            catch (Exception e)
            {
                failure = e;
            }
        });
        thread.Start();
        thread.Join();
        if (failure is not null)
            ExceptionDispatchInfo.Throw(failure);
    }
}

/// <summary>A seccomp filter for the calling thread, like the profiles of containers.</summary>
internal static unsafe partial class SystemCallFilter
{
    private const int NoNewPrivileges = 38,
        SetSeccomp = 22,
        FilterMode = 2;
    private const ushort LoadWord = 0x20,
        JumpIfEqual = 0x15,
        Return = 0x06;
    private const uint IoUringEnter = 426,
        Allow = 0x7fff0000,
        RefuseWithPermissionError = 0x00050001;

    public static void RefuseIoUringEnter()
    {
        // The first word of the filter's input is the number of the system call.
        ReadOnlySpan<Instruction> instructions =
        [
            new(LoadWord, 0, 0, 0),
            new(JumpIfEqual, 0, 1, IoUringEnter),
            new(Return, 0, 0, RefuseWithPermissionError),
            new(Return, 0, 0, Allow),
        ];
        fixed (Instruction* first = instructions)
        {
            var program = new Program { Length = (ushort)instructions.Length, First = (nint)first };
            Assert.SkipUnless(
                Control(NoNewPrivileges, 1, 0, 0, 0) == 0 && Control(SetSeccomp, FilterMode, (nint)(&program), 0, 0) == 0,
                "needs seccomp"
            );
        }
    }

    [LibraryImport("libc", EntryPoint = "prctl")]
    private static partial int Control(int option, nint second, nint third, nint fourth, nint fifth);

    // struct sock_filter and sock_fprog.
    private readonly record struct Instruction(ushort Code, byte IfTrue, byte IfFalse, uint Operand);

    private struct Program
    {
        public ushort Length;
        public nint First;
    }
}
