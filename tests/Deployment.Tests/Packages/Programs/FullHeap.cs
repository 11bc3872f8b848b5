// Tests that fill most of their heap beside a test silo.
using Coordination.Client;
using Coordination.Testing;

byte[] ballast = new byte[GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8 * 7];
GC.Collect();
await using var silo = await TestSilo.StartAsync();
await using var client = await CoordinationClient.ConnectAsync(silo.ConnectionString);
await client.CreateAsync("/orders", new byte[100_000]);
Console.WriteLine($"written beside {ballast.Length >> 20} MB");
