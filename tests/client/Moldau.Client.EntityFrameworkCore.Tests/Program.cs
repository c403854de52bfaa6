using Moldau.Client.EntityFrameworkCore.Tests;
using Moldau.Client.EntityFrameworkCore.Tests.Checker;
using Xunit.MicrosoftTestingPlatform;

[assembly: AssemblyFixture(typeof(Databases))]

if (args.Contains(WebTests.Argument))
    return await WebTests.RunApplicationAsync(args);

// The tests, or an instance of the checker's bank, which ends with the test that has started it.
if (args is not ["bank", var database, var brokers])
    return await TestPlatformTestFramework.RunAsync(args, SelfRegisteredExtensions.AddSelfRegisteredExtensions);
await using Bank bank = await Bank.StartAsync(new BankSetup(database, brokers));
await Task.Factory.StartNew(Console.In.ReadToEnd, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
return 0;
