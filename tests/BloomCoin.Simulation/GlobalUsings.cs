global using HashList = BloomCoin.Peering.Protocol.ItemList<System.ReadOnlySpan<byte>, BloomCoin.Peering.Protocol.HashLayout>;
global using HeaderList = BloomCoin.Peering.Protocol.ItemList<System.ReadOnlySpan<byte>, BloomCoin.Peering.Protocol.HeaderLayout>;
